using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;

namespace WeightSwarm.Node.State.Durability;

/// <summary>The reason why this node cannot download from another.</summary>
internal enum UnreachableReason
{
    /// <summary>The other node is online, but the two nodes cannot connect, directly or through a relay.</summary>
    NoPath,
    Offline,
    /// <summary>This node is not connected to any peer, so the problem may be local.</summary>
    CutOff,
}

/// <summary>The unreachable nodes that store a model, and the number of slices that only they have.</summary>
internal sealed record UnreachableModelReplicas(
    IReadOnlyList<(NodeId Node, UnreachableReason Reason)> Holders, int Slices);

/// <summary>Determines which peers this node can download from. Valid for one snapshot of the network.</summary>
internal sealed class PeerReachability(SwarmView view, NodeConnectivity connectivity)
{
    public SwarmView View => view;

    public NodeConnectivity Connectivity => connectivity;

    /// <summary>Whether this node can use a relay that is online.</summary>
    public bool IsRelayAvailable => connectivity.GetPaths(view.Self).HasFlag(ConnectivityFlags.Relayed);

    /// <summary>Takes a thread-safe snapshot; null until the network rules have been received.</summary>
    public static PeerReachability? FromCore(SwarmCore? core) => core?.View is not { } view ? null
        : new PeerReachability(view, new NodeConnectivity(view, core.Nodes, core.Peers.Select(peer => peer.Peer)));

    /// <summary>Returns why this node cannot download from the given node; null if it can, and for itself.</summary>
    public UnreachableReason? Check(NodeId node) => node == view.Self ? null
        : view.Nodes.GetValueOrDefault(node) is not { AbsentSinceMs: null } ? UnreachableReason.Offline
        : !connectivity.HasPeers ? UnreachableReason.CutOff
        : connectivity.CanConnect(view.Self, node) ? null : UnreachableReason.NoPath;

    public UnreachableModelReplicas Check(ModelReplicationSnapshot model)
    {
        List<(NodeId Node, UnreachableReason Reason)> holders = [];
        foreach (var holder in model.Holders)
            if (!holder.Verified.IsEmpty && Check(holder.Node) is { } reason) holders.Add((holder.Node, reason));
        if (holders.Count == 0) return new UnreachableModelReplicas([], 0);
        var unreachable = holders.Select(holder => holder.Node).ToHashSet();
        var slices = model.Holders.Where(holder => unreachable.Contains(holder.Node))
            .SelectMany(holder => holder.Verified.Slices).Where(slice => slice < model.Entry.Slices).ToHashSet();
        foreach (var holder in model.Holders.Where(holder => Check(holder.Node) is null))
            slices.ExceptWith(
                holder.Verified.Slices.Where(slice => !holder.Unavailable.Contains(slice)).Concat(holder.Trash.Slices));
        return new UnreachableModelReplicas(holders, slices.Count);
    }

    /// <summary>
    /// Lists the online nodes that store model data but cannot be reached from this node, directly or through a relay.
    /// </summary>
    public IReadOnlyList<NodeId> ListHoldersWithoutPath() =>
    [
        .. view.Watched.SelectMany(model => model.Holders).Where(holder => !holder.Verified.IsEmpty)
            .Select(holder => holder.Node).Distinct().Where(node => Check(node) == UnreachableReason.NoPath).Order(),
    ];
}
