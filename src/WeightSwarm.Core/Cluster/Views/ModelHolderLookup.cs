using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>Looks up which slices of a model a node stores. A model's holders are sorted by node id.</summary>
internal static class ModelHolderLookup
{
    /// <summary>Whether the replica's node advertises it, on a volume that is available.</summary>
    public static bool IsAdvertised(this SwarmView view, ReplicaKey copy) =>
        view.Find(copy.Model) is { } model && model.Holders.BinarySearch(copy.Holder) is { } holder &&
        holder.Verified.Contains(copy.Slice) && !holder.Unavailable.Contains(copy.Slice);

    /// <summary>Whether a node advertises a slice of the model, even if its volume is unavailable.</summary>
    public static bool IsStoredOn(this ModelView model, NodeId node, int slice)
    {
        foreach (var holder in model.Holders)
            if (holder.Node == node)
                return holder.Verified.Contains(slice);
        return false;
    }

    public static ModelSlicesOnNode? BinarySearch(this ImmutableArray<ModelSlicesOnNode> holders, NodeId node)
    {
        var at = holders.LowerBound(node, holder => holder.Node);
        return at < holders.Length && holders[at].Node == node ? holders[at] : null;
    }
}
