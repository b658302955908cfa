using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports models that other nodes have proposed and that this node's owner may accept.</summary>
internal sealed class ProposedModelDiagnostics(SwarmHandle swarm, NetworkMembershipService network)
    : IDiagnosticSource
{
    public Task<IEnumerable<Diagnostic>> CheckAsync(CancellationToken cancellation)
    {
        var isFounder = network.IsFounder;
        return swarm.QueryAsync<IEnumerable<Diagnostic>>(
            core => core is null ? [] : [.. CheckProposals(core, isFounder)], cancellation);
    }

    private static IEnumerable<Diagnostic> CheckProposals(SwarmCore core, bool isFounder)
    {
        var waiting = core.Proposals.Where(p => p.RejectionReason is null && p.Proposer != core.Self
            && (isFounder || core.Charter?.IsCurator(core.Self, p.Entry.Model, core.Now.UnixMs) == true))
            .Select(p => p.Entry.Model).Distinct().ToList();
        if (waiting.Count > 0)
            yield return new Diagnostic(
                DiagnosticKinds.ProposalsWait, "",
                $"{Plural.Format(waiting.Count, "proposed model")} for you to accept or refuse: " +
                SentenceFormatter.JoinFirst(waiting),
                "`weightswarm proposals` lists them; `weightswarm proposals accept " +
                $"{ShellQuoting.Quote(waiting[0])}` accepts the first")
            {
                Items = waiting,
            };
    }
}
