using WeightSwarm.Core.Content.Formats;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Maps the metadata read from a model's weight files to control API replies.</summary>
internal static class ModelMetadataReplyMapper
{
    public static ModelFactsInfo Map(ModelInspectionResult facts) => Map(facts.WeightMetadata, facts.MissingShards);

    /// <summary>
    /// Maps the model metadata in a catalogue entry; null if the model was never inspected. Missing weight shards are
    /// inferred from the other file names.
    /// </summary>
    public static ModelFactsInfo? Map(Core.Content.Models.Entry entry, IEnumerable<string> paths) =>
        entry.WeightMetadata is { } facts
        ? Map(facts, WeightShardFileInventory.FromPaths(
            paths.Where(path => ModelFileClassifier.IsWeights(ModelFileClassifier.Classify(path, [])))).Missing
            .Concat(facts.Missing).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
        : null;

    /// <summary>Maps the weight files that a catalogue entry reports as missing; null if there are none.</summary>
    public static MissingFiles? MapMissingFiles(Core.Content.Models.Entry entry)
    {
        if (entry.WeightMetadata is not { } facts || facts.ShardsPresent == facts.ShardsExpected) return null;
        var missing = new MissingFiles { Count = (uint)(facts.ShardsExpected - facts.ShardsPresent) };
        missing.Paths.AddRange(facts.Missing);
        return missing;
    }

    private static ModelFactsInfo Map(Core.Content.Formats.ModelWeightMetadata facts, IEnumerable<string> missing)
    {
        var info = new ModelFactsInfo
        {
            Parameters = (ulong)facts.Parameters,
            Architecture = facts.Architecture,
            ShardsPresent = (uint)facts.ShardsPresent,
            ShardsExpected = (uint)facts.ShardsExpected,
            BrokenFiles = (uint)facts.BrokenFiles,
        };
        info.Dtypes.AddRange(facts.Dtypes.Select(d => new DtypeInfo
        {
            Dtype = d.Dtype,
            Parameters = (ulong)d.Parameters,
            Bytes = (ulong)d.Bytes,
        }));
        info.MissingShards.AddRange(missing);
        info.Hazards.AddRange(facts.Hazards);
        info.MadeFrom.AddRange(facts.Related.DerivedFrom);
        return info;
    }
}
