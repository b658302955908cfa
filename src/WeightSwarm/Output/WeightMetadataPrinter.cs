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
        text.Field("Weights", $"{DisplayFormatter.OrDash(facts.Architecture)}, "
            + (facts.Parameters == 0 ? "parameter count unknown" : $"{FormatGrouped(facts.Parameters)} parameters"));
        if (facts.Dtypes.Count > 0) text.Field("Data types", string.Join(", ", facts.Dtypes.Select(FormatDtype)));
        if (text.ShowsDetails || facts.ShardsPresent < facts.ShardsExpected)
            text.Field("Shards", $"{facts.ShardsPresent} of {facts.ShardsExpected} present{FormatMissing(facts)}");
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

    private static string FormatDtype(DtypeInfo dtype) =>
        $"{dtype.Dtype} " +
        $"{FormatGrouped(dtype.Parameters)}{(dtype.Bytes == 0 ? "" : $" ({ByteSize.FormatCompact(dtype.Bytes)})")}";

    private static string FormatMissing(ModelFactsInfo facts)
    {
        var count = facts.ShardsExpected - facts.ShardsPresent;
        return count == 0
            ? "" : $"; {MissingFilesFormatter.IncompleteLabel}; " +
                $"{MissingFilesFormatter.FormatFiles(count, facts.MissingShards)}";
    }

    private static string FormatGrouped(ulong number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
