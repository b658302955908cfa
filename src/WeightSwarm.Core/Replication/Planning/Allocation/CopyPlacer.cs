using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Allocation;

/// <summary>The outcome of an attempt to place one copy.</summary>
/// <param name="Runs">The model's runs, with the new takers.</param>
/// <param name="Used">The bytes that the copy takes, by node index. A node can appear several times.</param>
/// <param name="MissingBytes">The size of the slices for which no node has room.</param>
/// <param name="IsSplit">Whether some node was chosen although it has too little room for the rest of the copy.</param>
internal sealed record CopyPlacement(
    List<SliceRun> Runs, List<(int Node, long Bytes)> Used, long MissingBytes, bool IsSplit);

/// <summary>
/// Divides one copy among the nodes that have room for it. Nodes that are online, trusted and not stalled come
/// first, then those in an uncrowded provider and country, then those with room for all the rest, and then the
/// model's <see cref="PlacementOrder"/> decides.
/// </summary>
internal sealed class CopyPlacer(PlannerNodeTable nodes, LocalPlacementLimits limits)
{
    /// <summary>Whether a node may store more of a model, whatever its space and the other holders are.</summary>
    public bool Accepts(int node, ModelAllocation model)
    {
        var isUntrusted = nodes.OnProbation[node] || nodes.Nodes[node].BreaksClaims;
        var isRuledOutLocally = node == nodes.Self ? limits.Refused.Contains(model.View.Entry.ModelId)
            : limits.DoubtsUntrustedNodes && isUntrusted && !model.Order.Progress.ContainsKey(node);
        return !isRuledOutLocally && !nodes.Declines.IsDeclined(node, model.View.Entry)
            && model.View.Holders.BinarySearch(nodes.Ids[node]) is not { InPlace: true };
    }

    /// <summary>Places as much as possible of the selected runs of a copy, and changes nothing.</summary>
    /// <param name="copy">The copy.</param>
    /// <param name="room">Each node's space in bytes, by index.</param>
    /// <param name="tier">The value for <see cref="SliceRun.Tier"/>.</param>
    /// <param name="selects">Selects the runs; null for all.</param>
    public CopyPlacement Place(NextCopy copy, long[] room, int tier, Predicate<SliceRun>? selects = null)
    {
        room = (long[])room.Clone();
        var (model, leftBytes, missingBytes, isSplit) = (copy.Model, copy.Bytes, 0L, false);
        List<SliceRun> runs = [];
        List<(int, long)> used = [];
        // A slice needs its full size while its files are linked, so these slices go before others fill the node.
        foreach (var run in model.Runs.OrderBy(run => !model.Order.Sharers.Values.Any(one => one.Shares(run.First))))
        {
            var rest = run;
            if (copy.Includes(run) && selects?.Invoke(run) != false)
            {
                var marks = run.Mark(nodes);
                while (rest.Count > 0 && FindTaker(model, rest, marks, room, leftBytes) is >= 0 and var node)
                {
                    isSplit |= Splits(model, node, room, leftBytes);
                    var cost = run.SliceBytes - model.Order.GetSharedBytes(node);
                    var count = run.SliceBytes == 0 ? rest.Count
                        : (int)Math.Min(rest.Count, room[node] / run.SliceBytes);
                    runs.Add(AddTaker(rest, node, tier) with { Count = count });
                    used.Add((node, count * cost));
                    room[node] -= count * cost;
                    leftBytes -= count * run.SliceBytes;
                    rest = rest with { First = rest.First + count, Count = rest.Count - count };
                }
                missingBytes += rest.Bytes;
            }
            if (rest.Count > 0) runs.Add(rest);
        }
        return new CopyPlacement([.. runs.OrderBy(run => run.First)], used, missingBytes, isSplit);
    }

    private SliceRun AddTaker(SliceRun run, int node, int tier)
    {
        // A node in an unknown place stops counting once a located one has the slice, so this adds no replica.
        var replacesUnlocated = run is { Takers: [], Replicas.ReliesOnUnlocated: true }
            && !nodes.Nodes[node].IsUnlocated && !nodes.PlacesOnUnlocated;
        return run with
        {
            Takers = run.Takers.Add(node),
            Added = run.Added + (replacesUnlocated ? 0 : 1),
            Tier = run.Takers.IsEmpty ? tier : run.Tier,
        };
    }

    private int FindTaker(ModelAllocation model, SliceRun run, SliceMarks marks, long[] room, long leftBytes)
    {
        var mayUseProbation = run.Takers.Count(node => nodes.OnProbation[node]) < run.Replicas.ProbationLeft;
        var best = (IsLate: true, Crowding: ExceededLocationLimits.Both, Splits: true, Key: ulong.MaxValue, Node: -1);
        var stalled = run.Replicas.Exclusions.RemoveAll(one => one.Kind != NodeExclusionKind.Idle);
        model.Order.SelectSlice(run.First);
        for (var node = 0; node < room.Length; node++)
        {
            if (room[node] < run.SliceBytes || (nodes.OnProbation[node] && !mayUseProbation)) continue;
            var isLate = !nodes.IsInLine(node) || stalled.Contains((node, NodeExclusionKind.Idle));
            var place = (isLate, marks.GetCrowding(node), Splits(model, node, room, leftBytes),
                model.Order.GetAllocationKey(node), node);
            var isBetter = best.Node < 0 || place.CompareTo(best) < 0;
            if (isBetter && !marks.IsExcluded(node) && Accepts(node, model)) best = place;
        }
        return best.Node;
    }

    private static bool Splits(ModelAllocation model, int node, long[] room, long leftBytes) =>
        room[node] < leftBytes && !model.Order.Sharers.ContainsKey(node);
}
