using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>When a node was last heard from, and whether it is suspected of being offline.</summary>
internal sealed class NodeLiveness(NodeId node)
{
    public NodeId Node => node;

    /// <summary>Monotonic time of the last evidence of liveness; <see cref="long.MinValue"/> for none.</summary>
    public long HeardMs { get; set; } = long.MinValue;

    /// <summary>
    /// Monotonic time of the last frame from the node; <see cref="long.MinValue"/> for none. Monitors use this because
    /// they report on their direct stream, not on relayed records.
    /// </summary>
    public long SeenMs { get; set; } = long.MinValue;

    /// <summary>Whether this node finds it silent, or a monitor has reported it down since it was last heard.</summary>
    public bool IsSuspect { get; set; }
}
