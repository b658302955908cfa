using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Maps the metadata read from a model's weight files to control API replies.</summary>
public static class ModelMetadataReplyMapper
{
    internal static ModelFactsInfo Map(ModelInspectionResult facts) => Map(facts.WeightMetadata, facts.MissingShards);

    /// <summary>
    /// Maps the metadata of a catalogued commit; null if it was never inspected. An entry names only the first missing
    /// files, so further shards are inferred from the other file names.
    /// </summary>
    internal static ModelFactsInfo? Map(ModelCommit commit, IEnumerable<string> paths)
    {
        if (commit.Entry.WeightMetadata is null && commit.Hazards.IsEmpty) return null;
        var facts = (commit.Entry.WeightMetadata ?? new()) with { Hazards = commit.Hazards };
        var inferred = WeightShardFileInventory.FromPaths(
            paths.Where(path => ModelFileNames.IsWeights(ModelFileClassifier.Classify(path, [])))).Missing;
        var count = facts.ShardsExpected - facts.ShardsPresent;
        return Map(facts, facts.Missing.Union(inferred).Take(count).Order(StringComparer.Ordinal));
    }

    /// <summary>Maps the weight files that a catalogue entry reports as missing; null if there are none.</summary>
    public static MissingFiles? MapMissingFiles(CatalogueEntry entry) =>
        entry.WeightMetadata is not { } facts || facts.ShardsPresent == facts.ShardsExpected ? null
        : new MissingFiles { Count = (uint)(facts.ShardsExpected - facts.ShardsPresent), Paths = { facts.Missing } };

    /// <summary>Lists the quantisations of a model's GGUF files, as ORG/MODEL:TAG accepts them.</summary>
    public static ImmutableArray<string> ListQuantisations(IEnumerable<Core.Content.Models.ManifestFile> files) =>
        GgufQuantisationSelector.ListTags(files.Select(file => file.Path));

    /// <summary>Returns the GGUF files of the quantisation that clients take by default, with any projector.</summary>
    public static (string Tag, ImmutableArray<string> Paths)? FindDefaultQuantisation(IReadOnlyList<string> paths)
    {
        var weights = GgufQuantisationSelector.Select(paths, GgufQuantisationSelector.DefaultTag);
        if (GgufQuantisationSelector.ListTags(weights) is not [var tag, ..]) return null;
        var projector = GgufQuantisationSelector.FindProjector(paths, tag);
        return (tag, projector is null ? weights : weights.Add(projector));
    }

    /// <summary>Returns a model's task from its card, or else from its architecture; empty if unknown.</summary>
    public static string FindTask(CatalogueEntry entry, byte[] card) => InferenceTaskMetadata
        .Create(ModelCard.Read(card), entry.WeightMetadata?.Architecture ?? "", hasConfig: false).PipelineTag;

    private static ModelFactsInfo Map(ModelWeightMetadata facts, IEnumerable<string> missing) => new()
    {
        Parameters = (ulong)facts.Parameters,
        Architecture = facts.Architecture,
        ShardsPresent = (uint)facts.ShardsPresent,
        ShardsExpected = (uint)facts.ShardsExpected,
        BrokenFiles = (uint)facts.BrokenFiles,
        Dtypes =
        {
            facts.Dtypes.Select(
                d => new DtypeInfo { Dtype = d.Dtype, Parameters = (ulong)d.Parameters, Bytes = (ulong)d.Bytes }),
        },
        MissingShards = { missing },
        Hazards = { facts.Hazards },
        MadeFrom = { facts.Related.DerivedFrom },
    };
}
