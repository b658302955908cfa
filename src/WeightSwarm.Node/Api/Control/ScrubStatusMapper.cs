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
    public static IEnumerable<ModelReadInfo> MapAll(IStoredModelSource models, ScrubProgressTracker scrub)
    {
        var reads = scrub.GetReadTimes().ToLookup(read => read.Key);
        return models.List().Where(model => !model.IsEmpty)
            .Select(model => Map(model, reads[model.Key]))
            .GroupBy(info => info.InfoHashV2, (_, folders) => folders.Aggregate(Combine))
            .OrderBy(info => info.Name, StringComparer.Ordinal);
    }

    /// <summary>Maps when one model was last verified; null if this node stores none of it.</summary>
    public static ModelReadInfo? Map(IStoredModelSource models, ScrubProgressTracker scrub, Hash256 model) =>
        MapAll(models, scrub).FirstOrDefault(info => info.InfoHashV2 == model.ToString());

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
