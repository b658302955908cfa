using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>Computes how much more donated space a network needs for every model to reach its target.</summary>
public static class SpaceShortfallCalculator
{
    /// <summary>
    /// Returns the minimum additional space, in bytes, that the network needs for its missing replicas; 0 if they fit.
    /// Model slices that no node stores cannot be copied, so they are not counted.
    /// </summary>
    /// <param name="view">The network. Only the models that this node tracks are counted.</param>
    /// <param name="now">The current time.</param>
    /// <param name="justAdded">A model that this node holds whole, although the view may not show that yet.</param>
    public static long Compute(SwarmView view, Instant now, Hash256? justAdded = null)
    {
        var counter = new SliceReplicaCounter(view, now);
        var nodes = counter.Nodes;
        var room = Enumerable.Range(0, nodes.Count).Select(node => GetMostFreeBytes(nodes, node)).ToArray();
        var usable = new long[nodes.Count];
        var (missing, unplaceable) = (0L, 0L);
        foreach (var model in view.Models)
            foreach (var (slice, slices) in ColocatedSliceRange.Split(model, view))
            {
                var counted = counter.CountSlice(model, slice);
                var tally = counted.Tally;
                var isUnlisted = model.Entry.ModelId == justAdded && !counted.Marks.IsHeldHere;
                var need = tally.Counts.Target - tally.Copies - (isUnlisted ? 1 : 0);
                var hasSource = tally.Holders > 0 || isUnlisted;
                if (need <= 0 || !hasSource) continue;
                var (bytes, takers) = (model.Entry.GetSliceBytes(slice), 0);
                for (var node = 0; node < nodes.Count; node++)
                {
                    var hasUnlistedCopy = isUnlisted && node == nodes.Self;
                    if (hasUnlistedCopy || room[node] < bytes || !MayStore(nodes, node, counted)) continue;
                    usable[node] = Math.Min(room[node], usable[node] + slices * bytes);
                    takers++;
                }
                missing += need * bytes * slices;
                unplaceable += Math.Max(0, need - takers) * bytes * slices;
            }
        return Math.Max(unplaceable, missing - usable.Sum());
    }

    // A donor that is off for the night still has its space, and published free space is rounded down.
    private static long GetMostFreeBytes(PlannerNodeTable nodes, int node) =>
        nodes.Presences[node] <= NodeOnlineStatus.Recent
        && nodes.Nodes[node] is { Draining: false, AcceptsNothingNew: false } member
            ? AdvertisedDiskSizeRounder.GetUpperBound(member.FreeBytes) : 0;

    private static bool MayStore(PlannerNodeTable nodes, int node, CountedSlice counted) =>
        !counted.Marks.IsHolding(node) && counted.Marks.FindOccupiedConflict(node, out _) < 0
        && !nodes.Declines.IsDeclined(node, counted.Model.Entry);
}
