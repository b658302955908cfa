using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>When a node was last heard from, and whether it is suspected of being offline.</summary>
internal sealed class NodeLiveness(NodeId node)
{
    public NodeId Node => node;

    /// <summary>Monotonic time of the last evidence of liveness; <see cref="long.MinValue"/> for none.</summary>
    public long HeardMs { get; set; } = long.MinValue;

    /// <summary>
    /// Monotonic time of the last frame received directly from the node; <see cref="long.MinValue"/> for none. Failure
    /// detection uses this, because it must judge the direct connection, not relayed records.
    /// </summary>
    public long SeenMs { get; set; } = long.MinValue;

    /// <summary>Whether the node seems down: it is silent, or was reported down since it was last heard.</summary>
    public bool IsSuspect { get; set; }
}
