using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Gossip;

internal interface IMembershipQueries
{
    /// <summary>The nodes that monitor this node's liveness. This node keeps a stream open to each.</summary>
    IReadOnlyList<NodeId> OwnMonitors { get; }

    /// <summary>Whether the node has a known node record.</summary>
    bool IsMember(NodeId node);

    /// <summary>
    /// Whether a node is within the limit on members per IP address range. A node over the limit is left out of the
    /// network view and not dialled, and its records are not broadcast.
    /// </summary>
    bool IsAdmitted(NodeId node);

    /// <summary>Whether a node is still too new to be trusted.</summary>
    bool IsOnProbation(NodeId node);

    /// <summary>Whether this node monitors the peer's liveness, or the peer monitors this node's.</summary>
    bool HasMonitoringLink(NodeId peer);
}
