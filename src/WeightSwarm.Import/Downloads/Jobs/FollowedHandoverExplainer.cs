using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>Explains why followed models cannot be handed over to make room for a download. Thread-safe.</summary>
public sealed class FollowedHandoverExplainer(
    SwarmHandle swarm, NetworkMembershipService network, PortForwardingAdvice ports)
{
    // Every waiting job polls, and the advice examines every member.
    private volatile Explanation? _last;

    private sealed record Explanation(HandoverObstacle Obstacle, HandoverAdvice Advice);

    internal HandoverAdvice Explain(HandoverObstacle obstacle)
    {
        if (_last is { } last && ReferenceEquals(last.Obstacle, obstacle)) return last.Advice;
        var isCurator = swarm.Current is { } status && AdviceContext.Curates(status, obstacle.Now);
        var advice = Explain(obstacle, new AdviceContext(network.IsFounder, ports.Text, isCurator));
        _last = new(obstacle, advice);
        return advice;
    }

    internal static HandoverAdvice Explain(HandoverObstacle obstacle, AdviceContext context)
    {
        var (view, now, models) = obstacle;
        var advice = HandoverHelpFinder.Explain(view, models, now, context);
        foreach (var target in BlockedHandoverAdvice.SuggestTargets(view, models))
            advice.Add(new("", RemedyList.FromString(target)));
        return HandoverAdvice.Combine(advice);
    }
}
