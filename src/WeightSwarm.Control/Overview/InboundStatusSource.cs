using WeightSwarm.Control.Server;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Overview;

/// <summary>Adds the <see cref="InboundVerdict"/> to the status, for <c>setup</c> and the dashboard.</summary>
internal sealed class InboundStatusSource(SwarmHandle swarm, PortDiagnostics ports, Clock clock) : IStatusSource
{
    public async Task AddStatusAsync(StatusReply reply, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var verdict = ports.GetVerdict(snapshot, snapshot?.GetReachability(clock.Now));
        reply.Inbound = Map(verdict with { Listen = reply.Listen }, reply.Troubles);
    }

    internal static InboundInfo Map(InboundVerdict verdict, IEnumerable<TroubleInfo> problems)
    {
        var (name, answer) = verdict.Answer;
        var info = new InboundInfo
        {
            Reachability = name,
            Answer = answer,
            Summary = verdict.Summary,
            PortsToForward = verdict.PortsToForward,
        };
        var problem = problems.FirstOrDefault(each => each.Name == verdict.Problem.Name);
        var advice = problem is null ? verdict.RouterAdvice
            : verdict.Problem == DiagnosticKinds.NobodyOnline ? $"{problem.Remedy}."
            : $"{problem.Text}. {problem.Remedy}.";
        if (advice.Length > 0) info.Advice.Add(advice);
        return info;
    }
}
