using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Predicts which node will fetch a model slice, by finding the best-ranked eligible node. Established nodes rank
/// before new, untrusted ones. Next, it prefers nodes in locations with few replicas
/// (<see cref="LocationReplicaCounts"/>).
/// </summary>
internal sealed class ReplicaPlacementPredictor(PlannerNodeTable nodes)
{
    private readonly int[] _candidates = [.. Enumerable.Range(0, nodes.Count).Where(n => nodes.FreeBytes[n] >= 0)];
    private readonly ulong[] _keys = new ulong[nodes.Count];
    private (Hash256 Model, int Slice)? _last;
    private PlacementOrder? _order;

    /// <summary>Returns the index of the node expected to fetch the model slice, or -1.</summary>
    public int FindFirst(CountedSlice counted, long bytes, bool withProbation)
    {
        var (model, marks) = (counted.Model.Entry, counted.Marks);
        SelectModel(model, counted.Slice);
        var best = -1;
        for (var i = 0; i < _candidates.Length; i++)
        {
            var node = _candidates[i];
            if (nodes.FreeBytes[node] < bytes || marks.IsHolding(node)) continue;
            if (nodes.OnProbation[node] && !withProbation) continue;
            if (best >= 0 && !IsBefore(marks, i, best)) continue;
            if (marks.FindOccupiedConflict(node, out _) < 0 && !nodes.Declines.IsDeclined(node, model)) best = i;
        }
        return best < 0 ? -1 : _candidates[best];
    }

    private bool IsBefore(SliceMarks marks, int one, int other) =>
        GetSortKey(marks, one).CompareTo(GetSortKey(marks, other)) < 0;

    private (bool, ExceededLocationLimits, ulong) GetSortKey(SliceMarks marks, int candidate)
    {
        var node = _candidates[candidate];
        var crowding = marks.GetCrowding(node);
        return (nodes.OnProbation[node], crowding, _keys[candidate]);
    }

    private void SelectModel(CatalogueEntry model, int slice)
    {
        // The order stays fixed during one copy, as it does for a node that is working through the model.
        var isSameCopy = _last is { } last && last.Model == model.ModelId && last.Slice < slice;
        _last = (model.ModelId, slice);
        if (!isSameCopy) _order = new PlacementOrder(nodes, model);
        if (!_order!.SelectSlice(slice) && isSameCopy) return;
        for (var i = 0; i < _candidates.Length; i++) _keys[i] = _order.GetKey(_candidates[i]);
    }
}
