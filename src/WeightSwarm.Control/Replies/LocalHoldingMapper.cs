using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Control.Replies;

/// <summary>Decides which of the slices that this node holds are of no use at present.</summary>
internal static class LocalHoldingMapper
{
    public static uint CountUnavailable(ModelView model, NodeId self) =>
        (uint)model.Holders.Where(holder => holder.Node == self).Sum(holder => holder.Unavailable.Count);

    public static V1.UnusableHoldings FindUnusable(PeerReachability reach, IReadOnlyDictionary<Hash256, SliceSet> held)
    {
        var (view, unusable) = (reach.View, new V1.UnusableHoldings());
        var partlyHeld = view.Models.Where(
            model => held.TryGetValue(model.Entry.ModelId, out var own) && own.Count < model.Entry.Slices);
        var lost = ModelHealthReport.Enumerate(reach.WithView(view with { Models = [.. partlyHeld] }))
            .Where(health => health.WeightsRisk == ModelLossRisk.Lost).Select(health => health.Entry.ModelId)
            .ToHashSet();
        foreach (var (id, slices) in held)
        {
            if (view.Find(id) is not { } found) continue;
            if (CountUnavailable(found, view.Self) > 0) unusable.Unavailable++;
            else if (lost.Contains(id)) unusable.Lost++;
            else if (ModelArrival.IsArriving(found)) unusable.Arriving++;
            else continue;
            var entry = found.Entry;
            unusable.Bytes += (ulong)slices.Slices.Where(slice => slice < entry.Slices).Sum(entry.GetSliceBytes);
        }
        return unusable;
    }
}
