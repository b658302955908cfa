using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints the metadata of a model's weights.</summary>
internal static class WeightMetadataPrinter
{
    /// <summary>Writes the metadata as text, or nothing if the files were not inspected.</summary>
    public static void WriteWeightMetadata(this TextOutput text, ModelInfo model, ModelFactsInfo? facts)
    {
        if (facts is null) return;
        var safety = DescribeHazards(facts.Hazards)
            + (model.GetState() == ModelState.Proposed ? "; declared, not checked" : "");
        if (facts.ShardsExpected == 0 && DatasetName.IsDataset(model.Name, model.Source))
        {
            text.Field("Safety", safety);
            return;
        }
        var known = string.Join(", ", ListKnownFacts(facts, text.ShowsDetails));
        if (known.Length > 0) text.Field("Weights", known);
        if (facts.Dtypes.Count > 0) text.Field("Data types", string.Join(", ", facts.Dtypes.Select(FormatDtype)));
        if (IsIncomplete(facts)) text.Field("Warning", DescribeIncomplete(facts));
        text.Field("Safety", safety);
        if (facts.BrokenFiles > 0)
            text.Field("Broken", $"{Plural.Format(facts.BrokenFiles, "weight file")} in an invalid format, stored " +
                "unchanged");
        if (facts.MadeFrom.Count > 0) text.Field("Made from", string.Join(", ", facts.MadeFrom));
    }

    /// <summary>
    /// Describes a model's <see cref="ModelSafetyLabels"/> in plain words. Scripts search for the labels of hazards, so
    /// those are kept.
    /// </summary>
    public static string DescribeHazards(IEnumerable<string> labels) => string.Join("; ", labels.Select(label =>
        label switch
        {
            ModelSafetyLabels.SafeFormatsOnly => "only data formats",
            ModelSafetyLabels.ContainsPickle => $"has pickle files, which can run code when loaded ({label})",
            ModelSafetyLabels.DangerousPickle => $"do not load it: a pickle file looks dangerous ({label})",
            ModelSafetyLabels.ContainsCode => $"includes scripts or programs ({label})",
            ModelSafetyLabels.Unknown => "has files of an unknown format",
            _ => label,
        }).DefaultIfEmpty("not checked"));

    /// <summary>Lists the faults and hazards that a one-line report of a model must include.</summary>
    public static IEnumerable<string> ListCautions(ModelFactsInfo? facts)
    {
        if (facts is null) yield break;
        if (IsIncomplete(facts)) yield return MissingFilesFormatter.IncompleteLabel;
        if (facts.BrokenFiles > 0) yield return Plural.Format(facts.BrokenFiles, "broken file");
        foreach (var label in facts.Hazards.Except([ModelSafetyLabels.SafeFormatsOnly, ModelSafetyLabels.Unknown]))
            yield return label == ModelSafetyLabels.DangerousPickle ? DescribeHazards([label]) : label;
    }

    private static IEnumerable<string> ListKnownFacts(ModelFactsInfo facts, bool showsDetails)
    {
        if (facts.Architecture.Length > 0) yield return facts.Architecture;
        if (facts.Parameters > 0) yield return $"{FormatGrouped(facts.Parameters)} parameters";
        // The count includes every weight file: shards, but also quantisations, voices and a pipeline's components.
        if (showsDetails && facts.ShardsPresent > 0) yield return Plural.Format(facts.ShardsPresent, "weight file");
    }

    private static bool IsIncomplete(ModelFactsInfo facts) => facts.ShardsPresent < facts.ShardsExpected;

    private static string FormatDtype(DtypeInfo dtype) =>
        $"{dtype.Dtype} " +
        $"{FormatGrouped(dtype.Parameters)}{(dtype.Bytes == 0 ? "" : $" ({ByteSize.FormatCompact(dtype.Bytes)})")}";

    private static string DescribeIncomplete(ModelFactsInfo facts) =>
        $"{MissingFilesFormatter.IncompleteLabel}, with {facts.ShardsPresent} of " +
        $"{Plural.Format(facts.ShardsExpected, "weight file")}; " +
        MissingFilesFormatter.FormatFiles(facts.ShardsExpected - facts.ShardsPresent, facts.MissingShards);

    private static string FormatGrouped(ulong number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
