using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Gossip;

/// <summary>The membership queries that gossip needs.</summary>
internal interface IMembers
{
    /// <summary>The nodes that monitor this one. It keeps a stream open to each.</summary>
    IReadOnlyList<NodeId> OwnMonitors { get; }

    /// <summary>Whether the node has a known node record.</summary>
    bool IsMember(NodeId node);

    /// <summary>
    /// Whether a node is within its address range's limit, and so is counted, dialled and has its records broadcast.
    /// </summary>
    bool IsAdmitted(NodeId node);

    /// <summary>Whether a node is on probation, because it has not been known long enough to be trusted.</summary>
    bool IsOnProbation(NodeId node);

    /// <summary>Whether either of this node and the peer monitors the other.</summary>
    bool HasMonitoringLink(NodeId peer);
}
