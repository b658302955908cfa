using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>The reason why this node cannot download from another.</summary>
public enum UnreachableReason
{
    /// <summary>The other node is online, but the two nodes cannot connect, directly or through a relay.</summary>
    NoPath,
    /// <summary>The other node is offline.</summary>
    Offline,
    /// <summary>This node is not connected to any peer, so the problem may be local.</summary>
    CutOff,
    /// <summary>The node reports that the disk with its copy is unavailable.</summary>
    DiskMissing,

    /// <summary>The other node is paused or at its monthly cap.</summary>
    Paused,

    /// <summary>The other node is online, but has stopped answering this node's audits.</summary>
    Silent,
}

/// <summary>The unreachable nodes that store a model, and the number of slices that only they have.</summary>
public sealed record UnreachableModelReplicas(
    IReadOnlyList<(NodeId Node, UnreachableReason Reason)> Holders, int Slices)
{
    internal static UnreachableModelReplicas None { get; } = new([], 0);
}

/// <summary>
/// Determines which peers are online and which of them this node can download from, at one time. Every report to the
/// user starts from it, so that they all agree. Immutable.
/// </summary>
public sealed class PeerReachability(SwarmView view, NodeConnectivity connectivity, Instant now)
{
    /// <summary>The network, in which exactly the nodes that are shown as offline are absent.</summary>
    public SwarmView View => view;

    /// <summary>Which nodes can connect to each other.</summary>
    public NodeConnectivity Connectivity => connectivity;

    /// <summary>The time of the snapshot.</summary>
    public Instant Now => now;

    /// <summary>How long this node has been running since it last started or woke up, in milliseconds.</summary>
    public long AwakeMs { get; init; } = long.MaxValue;

    /// <summary>Whether every other member has recently announced its own shutdown.</summary>
    public bool HaveOthersStopped { get; init; }

    /// <summary>Whether this node can use a relay that is online.</summary>
    public bool IsRelayAvailable => connectivity.GetPaths(view.Self).HasFlag(ConnectivityFlags.Relayed);

    /// <summary>The members other than this node.</summary>
    public IEnumerable<NodeView> Others => view.Nodes.Values.Where(node => node.Id != view.Self);

    /// <summary>Assumes that this node can connect to every node that is online.</summary>
    public static PeerReachability FromView(SwarmView view, Instant now) =>
        new(view, new NodeConnectivity(view, [], view.Nodes.Keys), now);

    /// <summary>Returns the same snapshot with an amended view, such as one with fewer models.</summary>
    public PeerReachability WithView(SwarmView amended) =>
        new(amended, connectivity, now) { AwakeMs = AwakeMs, HaveOthersStopped = HaveOthersStopped };

    /// <inheritdoc cref="NodeConnectivity.ForModel"/>
    internal PeerReachability ForModel(CatalogueEntry model)
    {
        var forModel = connectivity.ForModel(model);
        if (forModel == connectivity) return this;
        return new(view, forModel, now) { AwakeMs = AwakeMs, HaveOthersStopped = HaveOthersStopped };
    }

    /// <summary>Returns the snapshot as it would be if some of the nodes that are away were back.</summary>
    public PeerReachability WithReturned(Func<NodeView, bool> isBack)
    {
        var back = view.Nodes.Values.Where(node => node.IsAway && isBack(node))
            .ToImmutableSortedDictionary(node => node.Id, node => node.AsReturned());
        if (back.IsEmpty) return this;
        var amended = view with { Nodes = view.Nodes.SetItems(back) };
        var peers = back.Keys.Where(node => !IsOnline(node));
        return new PeerReachability(amended, connectivity.WithPeers(amended, peers), now) { AwakeMs = AwakeMs };
    }

    /// <summary>Whether a node is this one, or a member that is not offline.</summary>
    public bool IsOnline(NodeId node) =>
        node == view.Self || view.Nodes.GetValueOrDefault(node) is { AbsentSinceMs: null };

    /// <summary>Whether a holder is not away, and does not report the disk with a slice as unavailable.</summary>
    public bool Serves(ModelSlicesOnNode holder, int slice) =>
        IsOnline(holder.Node) && view.Nodes.GetValueOrDefault(holder.Node) is not { IsAway: true }
        && !holder.Unavailable.Contains(slice);

    /// <summary>Returns why this node cannot download from the given node; null if it can, and for itself.</summary>
    public UnreachableReason? Check(NodeId node)
    {
        if (node == view.Self) return null;
        if (!connectivity.HasPeers) return UnreachableReason.CutOff;
        if (!IsOnline(node)) return UnreachableReason.Offline;
        if (view.Nodes[node].IsPaused) return UnreachableReason.Paused;
        if (view.Nodes[node].Silence is not null) return UnreachableReason.Silent;
        return connectivity.CanConnect(view.Self, node) ? null : UnreachableReason.NoPath;
    }

    /// <summary>Finds a model's holders that this node cannot read from, and the slices that only they have.</summary>
    public UnreachableModelReplicas Check(ModelView model)
    {
        List<(NodeId Node, UnreachableReason Reason)> holders = [];
        foreach (var holder in model.Holders)
        {
            if (holder.Verified.IsEmpty) continue;
            if (Check(holder.Node) is { } reason) holders.Add((holder.Node, reason));
            else if (!holder.Unavailable.IsEmpty) holders.Add((holder.Node, UnreachableReason.DiskMissing));
        }
        if (holders.Count == 0) return UnreachableModelReplicas.None;
        var reachable = model.Holders.Where(holder => Check(holder.Node) is null).ToList();
        var unreachableSlices = ColocatedSliceRange.Split(model, view)
            .Where(run => HasReplica(run.First) && !HasSource(run.First)).Sum(run => run.Count);
        return new UnreachableModelReplicas(holders, unreachableSlices);

        bool HasReplica(int slice) => model.Holders.Any(holder => IsIntact(holder, slice));

        bool HasSource(int slice) => reachable.Exists(holder => Stores(holder, slice) || holder.Trash.Contains(slice));

        bool Stores(ModelSlicesOnNode holder, int slice) =>
            IsIntact(holder, slice) && !holder.Unavailable.Contains(slice);

        bool IsIntact(ModelSlicesOnNode holder, int slice) => holder.Verified.Contains(slice)
            && !view.FailedAudits.ContainsKey(new ReplicaKey(holder.Node, model.Entry.ModelId, slice));
    }

    /// <summary>
    /// Lists the online nodes that store model data but cannot be reached from this node, directly or through a relay.
    /// </summary>
    public IReadOnlyList<NodeId> ListHoldersWithoutPath()
    {
        var nodes = view.Nodes.Keys.Where(node => Check(node) == UnreachableReason.NoPath).ToList();
        if (nodes.Count == 0) return [];
        var holders = view.Models.SelectMany(model => model.Holders).Where(holder => !holder.Verified.IsEmpty);
        return [.. nodes.Intersect(holders.Select(holder => holder.Node))];
    }

    /// <summary>
    /// Classifies the replicas of a slice that count. <c>Expected</c> ones are staying, and online or away as usual;
    /// <c>Kept</c> ones are expected, or would be but for a handover without a deadline; <c>NoPath</c> ones are
    /// expected, but cannot be read from here.
    /// </summary>
    internal (int Online, int Expected, int Kept, int NoPath) CountCopies(CountedSlice counted)
    {
        var (counter, slice) = (counted.Counter, counted.Slice);
        int online = 0, expected = 0, kept = 0, noPath = 0;
        for (var at = 0; at < counted.Statuses.Length; at++)
        {
            if (counted.Statuses[at] != ReplicaCountingDecision.Counted || counter.IsAway(at, slice)) continue;
            var holder = counter.Model.Holders[at];
            var (node, isLeaving) = (holder.Node, counter.IsLeaving(at, slice));
            var isAround = Serves(holder, slice) || view.Nodes[node].IsAwayAsUsual(now);
            if (Serves(holder, slice)) online++;
            if (isAround && !(isLeaving && holder.MayHaveDeadline)) kept++;
            if (isLeaving) continue;
            if (isAround) expected++;
            if (Check(node) == UnreachableReason.NoPath) noPath++;
        }
        return (online, expected, kept, noPath);
    }
}
