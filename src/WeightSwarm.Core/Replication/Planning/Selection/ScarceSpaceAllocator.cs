using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Allocates scarce free space among the model slices that need replicas, assigning each slice to one node.
/// <para>
/// Normally nodes avoid duplicate work by announcing their fetches, but announcements take time to spread. Nearly full
/// nodes that plan at the same moment would fill up with the same slices, while other slices never got a second
/// replica. Each node therefore computes the whole allocation: slices in the order of their priority, each to the first
/// node in its placement order that still has space. Free space is read from the published node records, so all nodes
/// get the same result.
/// </para>
/// </summary>
internal sealed class ScarceSpaceAllocator(PlannerNodeTable nodes, ReplicaPlacementRanker ranker)
{
    private readonly List<UnderReplicatedSlice> _needs = [];

    private readonly record struct UnderReplicatedSlice(ModelReplicaCounter Counter, int Slice, RepairPriority Level);

    /// <summary>
    /// Adds a slice to be allocated, if it needs more replicas and can be downloaded. Call it even for slices that this
    /// node stores or is fetching, because they take space on other nodes. <paramref name="counted"/> includes this
    /// node's fetch.
    /// </summary>
    public void Add(CountedSlice counted)
    {
        var tally = counted.Tally;
        var hasSource = tally.Sources > 0 || counted.Marks.IsHeldHere;
        if (tally.Need <= 0 || !hasSource) return;
        var priority = RepairPriority.Compute(nodes, counted.Model, tally, GetUrgency(tally));
        _needs.Add(new(counted.Counter, counted.Slice, priority));
    }

    /// <summary>
    /// Assigns each slice to a node. This node ranks first to fetch its own slices, and behind other nodes for the
    /// rest. Even when first, it waits for other nodes to announce their fetches, because it has no space for a
    /// duplicate.
    /// </summary>
    public void Apply(List<ReplicaDeficit> deficits)
    {
        if (nodes.Self < 0 || !ranker.IsCandidate(nodes.Self)) return;
        var own = ComputeOwnShare();
        for (var i = 0; i < deficits.Count; i++)
        {
            var (deficit, order) = (deficits[i], deficits[i].Candidates);
            if (deficit.Obstacle is not null || order.Others + order.Full == 0) continue;
            var isOwn = own.Contains((deficit.Model.ModelId, deficit.Slice));
            deficits[i] = deficit with
            {
                Candidates = isOwn
                    ? order with { Rank = 0, PassesToYield = FetchCandidateRank.PassesToBeSeen }
                    : order with
                    {
                        Rank = Math.Max(1, order.Rank),
                        PassesToYield = 2 * FetchCandidateRank.PassesToBeSeen
                    },
                Workers = isOwn ? default : deficit.Workers with { IsAllocatedElsewhere = true },
            };
        }
    }

    private SortedSet<(Hash256 Model, int Slice)> ComputeOwnShare()
    {
        var own = new SortedSet<(Hash256, int)>();
        var freeBytes = (long[])nodes.FreeBytes.Clone();
        // OrderBy is stable, so models and slices stay in the same order on every node.
        foreach (var (counter, slice, _) in _needs.OrderBy(need => need.Level))
        {
            var model = counter.Model.Entry;
            var bytes = model.GetSliceBytes(slice);
            var marks = counter.Count(slice, withOwnClaim: true).Marks;
            ranker.SelectGroup(model, slice);
            var first = ranker.FindFirst(marks, bytes, freeBytes);
            if (first < 0) continue;
            freeBytes[first] -= bytes - ranker.GetSharedBytes(first);
            if (first == nodes.Self) own.Add((model.ModelId, slice));
        }
        return own;
    }

    /// <summary>
    /// Returns how urgently a model slice needs another replica. Fetches in progress count as replicas, so that the
    /// result does not change when they finish.
    /// </summary>
    private static RepairUrgency GetUrgency(SliceReplicaTally tally) => tally.Urgency == RepairUrgency.PoorSpread
        ? RepairUrgency.PoorSpread
        : ReplicaDeficitCalculator.GetClass(tally.Counts.Target, tally.Counts.Reliable + tally.Counts.Claims);
}
