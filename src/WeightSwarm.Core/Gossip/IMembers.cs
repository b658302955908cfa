using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Gossip;

/// <summary>What gossip asks about the nodes of the network.</summary>
internal interface IMembers
{
    /// <summary>This node's monitors: those who watch whether it is alive. It keeps a stream to each.</summary>
    IReadOnlyList<NodeId> OwnMonitors { get; }

    /// <summary>Whether a node record of that node is known.</summary>
    bool IsMember(NodeId node);

    /// <summary>Whether a node counts, is dialled, and has its records passed on: of one network of addresses only so
    /// many do.</summary>
    bool IsAdmitted(NodeId node);

    /// <summary>Whether a node is on probation: not known for long enough to rely on it.</summary>
    bool IsYoung(NodeId node);

    /// <summary>Whether one of this node and a peer monitors the other.</summary>
    bool IsTied(NodeId peer);
}
