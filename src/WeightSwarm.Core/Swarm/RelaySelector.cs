using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Swarm;

/// <summary>Selects the relays through which a node is reached.</summary>
public static class RelaySelector
{
    /// <summary>
    /// Returns up to eight online relays through which to reach a node, best first; none if it cannot use relays. They
    /// are ranked by the same hash that selects the node's liveness monitors. The node is therefore already connected
    /// to the first ones, and load is spread across the relays.
    /// </summary>
    public static IReadOnlyList<NodeId> Select(SwarmView view, NodeId target) =>
        view.Nodes.GetValueOrDefault(target) is not { UsesRelays: true } ? []
        : [.. view.Nodes.Values.Where(node => node is { IsRelay: true, AbsentSinceMs: null })
            // Dubious relays are a last resort, so that they cannot crowd out the others.
            .GroupBy(node => node.Standing is MemberStanding.Counted or MemberStanding.Unapproved, node => node.Id)
            .OrderByDescending(relays => relays.Key).SelectMany(relays => MonitoringNodeSelector.Select(target, relays))
            .Take(MonitoringNodeSelector.PerNode)];
}
