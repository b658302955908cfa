using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>How far this node can rely on a node's copy of a slice now. Each level includes the ones before.</summary>
public enum ReplicaAvailability
{
    /// <summary>The node does not have the slice, is offline, or cannot reach the disk that stores it.</summary>
    None,
    /// <summary>The node offers the slice, but may be paused or silent, or have failed this node's audit.</summary>
    Offered,
    /// <summary>The slice can be downloaded from the node, but may be in its trash or unchecked.</summary>
    Fetchable,
    /// <summary>The slice is a replica, but it may not count, or its node may be handing it over.</summary>
    Readable,
    /// <summary>The node intends to keep the replica. Nothing less justifies deleting another copy.</summary>
    Staying,
}

/// <summary>
/// The only answer to "does another node have this slice now?". It ignores absent nodes and probation, which
/// <see cref="ModelReplicaCounter"/> takes into account when it counts replicas towards the target.
/// </summary>
public static class OtherHolderLookup
{
    /// <summary>Returns the availability of one holder's copy of a slice. The holder may be this node.</summary>
    public static ReplicaAvailability GetAvailability(
        this SwarmView view, Hash256 model, ModelSlicesOnNode holder, int slice)
    {
        var isReplica = holder.Verified.Contains(slice);
        if ((isReplica ? holder.Unavailable.Contains(slice) : !holder.Trash.Contains(slice))
            || view.Nodes.GetValueOrDefault(holder.Node) is not { AbsentSinceMs: null } node)
            return ReplicaAvailability.None;

        // This node can read its own copy during a pause.
        var isWithheld = node.IsAway && holder.Node != view.Self;
        var hasFailed = view.FailedAudits.ContainsKey(new ReplicaKey(holder.Node, model, slice));
        return isWithheld || hasFailed ? ReplicaAvailability.Offered
            : !isReplica || holder.IsUnchecked ? ReplicaAvailability.Fetchable
            : node.Draining || !node.IsCounted || holder.Releasing.Contains(slice) ? ReplicaAvailability.Readable
            : ReplicaAvailability.Staying;
    }

    /// <summary>Lists the other nodes that have at least one of the slices with the given availability.</summary>
    public static IEnumerable<ModelSlicesOnNode> GetOtherHolders(
        this SwarmView view, ModelView model, IEnumerable<int> slices, ReplicaAvailability atLeast) =>
        model.Holders.Where(holder => holder.Node != view.Self
            && slices.Any(slice => view.GetAvailability(model.Entry.ModelId, holder, slice) >= atLeast));

    /// <summary>Counts a slice's replicas on other nodes, at most one per failure domain.</summary>
    public static int CountOtherCopies(this SwarmView view, ModelView model, int slice, ReplicaAvailability atLeast)
    {
        List<NodeView> nodes = [];
        foreach (var holder in model.Holders)
            if (holder.Node != view.Self && view.GetAvailability(model.Entry.ModelId, holder, slice) >= atLeast
                && view.Nodes[holder.Node] is { IsCounted: true } node)
                nodes.Add(node);
        return nodes.Count <= 1 ? nodes.Count : FailureDomains.PickIndependent(view, nodes).Count();
    }

    /// <summary>Returns the slices that fewer than <paramref name="holders"/> other nodes have.</summary>
    public static SliceSet GetSlicesWithFewerHolders(
        this SwarmView view, ModelView model, int holders, ReplicaAvailability atLeast) =>
        SelectSlices(view, model, at => view.GetOtherHolders(model, [at], atLeast).Take(holders).Count() < holders);

    /// <summary>Returns the slices with fewer independent, readable replicas on other nodes than given.</summary>
    public static SliceSet GetSlicesWithFewerCopies(this SwarmView view, ModelView model, int copies) =>
        SelectSlices(view, model, slice => view.CountOtherCopies(model, slice, ReplicaAvailability.Readable) < copies);

    /// <summary>
    /// Lists the models with a <paramref name="held"/> slice of which at most <paramref name="others"/> independent
    /// replicas are readable on other nodes, and then the attached commits of which this node has the last copy.
    /// </summary>
    public static IEnumerable<ModelCommit> FindLastCopies(
        this SwarmView view, IReadOnlyDictionary<Hash256, SliceSet> held, int others = 0) => view.Models
        .Where(model => held.TryGetValue(model.Entry.ModelId, out var own)
            && view.GetSlicesWithFewerCopies(model, others + 1).Slices.Any(own.Contains))
        .Select(model => model.Entry.FirstCommit).Concat(view.Models.SelectMany(view.ListLastCommits));

    /// <summary>Like <see cref="FindLastCopies"/>, but without the slices whose volume is unavailable here.</summary>
    public static int CountLastOnlineCopies(
        this SwarmView view, IReadOnlyDictionary<Hash256, SliceSet> held, int others = 0)
    {
        bool HasLastSlice(ModelView model) =>
            held.TryGetValue(model.Entry.ModelId, out var own) && HasLastOnlineCopy(view, model, own, others);
        bool HasLastCommit(ModelView model) => !model.Entry.Attachments.IsEmpty && view.ListLastCommits(model).Any();
        return view.Models.Count(model => HasLastSlice(model) || HasLastCommit(model));
    }

    private static bool HasLastOnlineCopy(SwarmView view, ModelView model, SliceSet own, int others)
    {
        if (model.Holders.BinarySearch(view.Self) is { } self) own = own.Except(self.Unavailable);
        foreach (var (first, count) in ColocatedSliceRange.Split(model, view))
        {
            if (view.CountOtherCopies(model, first, ReplicaAvailability.Readable) > others) continue;
            for (var slice = first; slice < first + count; slice++)
                if (own.Contains(slice))
                    return true;
        }
        return false;
    }

    private static SliceSet SelectSlices(SwarmView view, ModelView model, Func<int, bool> matches) =>
        SliceSet.Create(ColocatedSliceRange.Split(model, view).Where(run => matches(run.First))
            .SelectMany(run => Enumerable.Range(run.First, run.Count)));
}
