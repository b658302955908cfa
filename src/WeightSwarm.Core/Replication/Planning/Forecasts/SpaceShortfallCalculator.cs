using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>A copy that the network lacks the space to complete.</summary>
/// <param name="Model">The model.</param>
/// <param name="Copies">The number of copies that it has, or is getting, without this one.</param>
/// <param name="MissingBytes">The space needed at a location that has none of the missing slices.</param>
public sealed record CopyShortfall(CatalogueEntry Model, int Copies, long MissingBytes);

/// <summary>Computes how much more donated space a network needs.</summary>
public static class SpaceShortfallCalculator
{
    /// <summary>
    /// Among the models with the fewest copies that lack space for another, returns the one that lacks the least; null
    /// if no copy lacks space. Space that nodes can free by making room is taken into account.
    /// </summary>
    public static CopyShortfall? FindNextCopy(SwarmView view, Instant now) => SpaceAllocation.FromView(view, now).Models
        .Where(model => model is { MissingBytes: > 0, IsIncomplete: false }
            && model.Unplaced!.Copies < model.View.GetTarget(view.Policy))
        .Select(model => new CopyShortfall(model.View.Entry, model.Unplaced!.Copies, model.MissingBytes))
        .MinBy(copy => (copy.Copies, copy.MissingBytes));

    /// <summary>
    /// Returns the minimum additional space, in bytes, that the network needs for all missing replicas; 0 if they fit.
    /// Slices that neither a node nor an origin has cannot be copied, so they are not counted.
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
                var hasSource = tally.Holders > 0 || isUnlisted || ModelAllocation.MayBeHosted(model);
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
