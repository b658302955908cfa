using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Swarm;

/// <summary>Selects the relays through which a node is reached.</summary>
public static class RelaySelector
{
    /// <summary>
    /// Returns up to eight online relays for a node, best first; none if it cannot use relays. Relays are ranked like
    /// liveness monitors, so the node already has streams with the first ones, and different nodes load different
    /// relays.
    /// </summary>
    public static IReadOnlyList<NodeId> Select(SwarmView view, NodeId target) =>
        view.Nodes.GetValueOrDefault(target) is not { UsesRelays: true } ? []
        : LivenessMonitorSelector.Select(
            target, view.Nodes.Values.Where(node => node is { IsRelay: true, AbsentSinceMs: null }).Select(n => n.Id));
}
