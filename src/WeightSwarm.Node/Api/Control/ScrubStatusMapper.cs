using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Reports when each stored model was last re-read and checked against its hashes.</summary>
internal static class ScrubStatusMapper
{
    /// <summary>
    /// Maps the verification state of each model with stored, possibly corrupt or under-repair parts.
    /// </summary>
    public static IEnumerable<ModelReadInfo> MapAll(IStoredModelSource models, ScrubProgressTracker scrub) =>
        Map(models.List(), scrub);

    /// <summary>Maps when one model was last verified; null if this node stores none of it.</summary>
    public static ModelReadInfo? Map(IStoredModelSource models, ScrubProgressTracker scrub, Hash256 model) =>
        Map(models.List().Where(stored => stored.Key.Model == model), scrub).FirstOrDefault();

    private static IEnumerable<ModelReadInfo> Map(IEnumerable<StoredModelSnapshot> models, ScrubProgressTracker scrub)
    {
        var stored = models.Where(model => !model.IsEmpty).ToList();
        if (stored.Count == 0) return [];
        var reads = GroupByFolder(scrub.GetReadTimes());
        return stored.Select(model => Map(model, reads.GetValueOrDefault(model.Key) ?? []))
            .GroupBy(info => info.InfoHashV2, (_, folders) => folders.Aggregate(Combine))
            .OrderBy(info => info.Name, StringComparer.Ordinal);
    }

    // The reads of a folder are consecutive, which saves hashing its path for each slice.
    private static Dictionary<LocalModelKey, List<SliceScrubTime>> GroupByFolder(IReadOnlyList<SliceScrubTime> reads)
    {
        Dictionary<LocalModelKey, List<SliceScrubTime>> groups = [];
        List<SliceScrubTime>? group = null;
        foreach (var read in reads)
        {
            if ((group is null || group[0].Key != read.Key) && !groups.TryGetValue(read.Key, out group))
                groups[read.Key] = group = [];
            group.Add(read);
        }
        return groups;
    }

    /// <summary>Combines the figures of two folders of one model.</summary>
    private static ModelReadInfo Combine(ModelReadInfo one, ModelReadInfo other) => new(one)
    {
        Slices = one.Slices + other.Slices,
        SlicesDoubted = one.SlicesDoubted + other.SlicesDoubted,
        ReadMs = one.Slices == 0 ? other.ReadMs : other.Slices == 0 ? one.ReadMs : Math.Min(one.ReadMs, other.ReadMs),
    };

    private static ModelReadInfo Map(StoredModelSnapshot model, IEnumerable<SliceScrubTime> reads) => new()
    {
        Name = model.Content.Entry.Model,
        Revision = model.Content.Entry.Revision,
        InfoHashV2 = model.Key.Model.ToString(),
        Slices = (uint)model.Held.Count,
        SlicesDoubted = (uint)(model.Suspect.Count + model.Repairing.Count),
        ReadMs = (ulong)reads.Where(read => model.Held.Contains(read.Slice))
            .Select(read => Math.Max(read.VerifiedMs, read.ReadMs ?? 0)).DefaultIfEmpty(0).Min(),
    };
}
