using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>The bytes that a slice has in common with a slice of another model.</summary>
internal readonly record struct SliceOverlap(int Slice, int OtherSlice, long Bytes);

/// <summary>Finds the earlier and later models in a view that share files with a model.</summary>
internal sealed class SharedFileIndex
{
    // Any number of later entries can name the same earlier one.
    private const int MaxRelatives = 8;

    private readonly SwarmView _view;
    private readonly SortedDictionary<Hash256, List<SharedRange>> _later = [];

    public SharedFileIndex(SwarmView view)
    {
        _view = view;
        foreach (var model in view.Models)
            foreach (var range in model.Entry.SharedFiles?.Ranges ?? [])
                _later.GetOrAdd(range.Other)
                    .Add(new SharedRange(model.Entry.ModelId, range.OtherOffset, range.Offset, range.Bytes));
    }

    public bool HasRelatives(CatalogueEntry model) =>
        model.SharedFiles is not null || _later.ContainsKey(model.ModelId);

    /// <summary>Lists the catalogued models that share files with a model, each with the ranges in common.</summary>
    public IEnumerable<(ModelView Model, IEnumerable<SharedRange> Ranges)> ListRelatives(CatalogueEntry model)
    {
        var ranges = (model.SharedFiles?.Ranges ?? []).Concat(_later.GetValueOrDefault(model.ModelId) ?? []);
        foreach (var shared in ranges.GroupBy(range => range.Other).Take(MaxRelatives))
            if (shared.Key != model.ModelId && _view.Find(shared.Key) is { } other)
                yield return (other, shared);
    }

    /// <summary>Splits ranges at both models' slice boundaries, and ignores what is beyond either model.</summary>
    public static List<SliceOverlap> Split(CatalogueEntry model, CatalogueEntry other, IEnumerable<SharedRange> ranges)
    {
        var (ends, otherEnds) = (ListSliceEnds(model), ListSliceEnds(other));
        List<SliceOverlap> overlaps = [];
        // Never going back bounds the work if a hostile entry repeats its ranges.
        var offset = 0L;
        foreach (var range in ranges.OrderBy(range => range.Offset))
        {
            var shift = range.OtherOffset - range.Offset;
            var end = Math.Min(range.Offset + range.Bytes, Math.Min(ends[^1], otherEnds[^1] - shift));
            offset = Math.Max(offset, range.Offset);
            while (offset < end)
            {
                var (slice, otherSlice) = (FindSlice(ends, offset), FindSlice(otherEnds, offset + shift));
                var next = Math.Min(end, Math.Min(ends[slice], otherEnds[otherSlice] - shift));
                overlaps.Add(new SliceOverlap(slice, otherSlice, next - offset));
                offset = next;
            }
        }
        return overlaps;
    }

    private static long[] ListSliceEnds(CatalogueEntry model)
    {
        var (ends, end) = (new long[model.Slices], 0L);
        for (var slice = 0; slice < ends.Length; slice++) ends[slice] = end += model.GetSliceBytes(slice);
        return ends;
    }

    private static int FindSlice(long[] ends, long offset)
    {
        var index = Array.BinarySearch(ends, offset + 1);
        return index >= 0 ? index : ~index;
    }
}
