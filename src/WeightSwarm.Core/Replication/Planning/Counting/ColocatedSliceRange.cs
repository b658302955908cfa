using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Consecutive slices of a model that have the same size and are on the same nodes, so their replicas need counting
/// only once. If every holder has the whole model, there are few such ranges, however large the model is.
/// </summary>
/// <param name="First">The first slice.</param>
/// <param name="Count">The number of slices, at least 1.</param>
public readonly record struct ColocatedSliceRange(int First, int Count)
{
    /// <summary>
    /// Splits a model into ranges of consecutive slices that have the same size and are on the same nodes, in order.
    /// While any node is fetching the model, each slice is a range of its own.
    /// </summary>
    public static IEnumerable<ColocatedSliceRange> Split(ModelView model, SwarmView view)
    {
        for (int first = 0, end = 1; first < model.Entry.Slices; first = end++)
        {
            while (end < model.Entry.Slices && model.Claims.IsEmpty && IsLikePrevious(model, end, view)) end++;
            yield return new ColocatedSliceRange(first, end - first);
        }
    }

    private static bool IsLikePrevious(ModelView model, int slice, SwarmView view)
    {
        if (model.Entry.SliceLeaves[slice] != model.Entry.SliceLeaves[slice - 1]) return false;
        foreach (var holder in model.Holders)
        {
            var stateDiffers = Differs(holder.Verified) || Differs(holder.Releasing) || Differs(holder.Trash)
                || Differs(holder.Unavailable);
            if (stateDiffers) return false;
            if (view.FailedAudits.IsEmpty) continue;
            if (HasFailed(holder, slice) || HasFailed(holder, slice - 1)) return false;
        }
        return true;

        bool Differs(SliceSet slices) => slices.Contains(slice) != slices.Contains(slice - 1);

        bool HasFailed(ModelSlicesOnNode holder, int at) =>
            view.FailedAudits.ContainsKey(new ReplicaKey(holder.Node, model.Entry.ModelId, at));
    }
}
