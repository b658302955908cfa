using WeightSwarm.Core.Content.Formats;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>Formats the results of inspecting a model's weights as notes for its owner.</summary>
internal static class ModelFileProblemFormatter
{
    public const string NoWeightsWarning = "warning: there are no weights among these files";

    private const int MaxPerKind = 8;

    public static IEnumerable<string> Format(ModelInspectionResult inspection) =>
    [
        .. Truncate(inspection.Errors.Select(f => $"broken file, added as it is: {f}")),
        .. FormatMissing(inspection),
        .. Truncate(inspection.Hazards.Where(h => h.Label != ModelSafetyLabels.ContainsPickle)
            .Concat(inspection.Hazards.Where(h => h.Label == ModelSafetyLabels.ContainsPickle))
            .DistinctBy(h => h.File).Select(h => $"{h.Label}: '{h.File}' {h.Reason}")),
        .. Truncate(inspection.Notes),
    ];

    public static IEnumerable<string> FormatMissing(ModelInspectionResult inspection) =>
        Truncate(inspection.MissingShards.Select(path => $"missing: '{path}'"))
            .Concat(inspection.LacksWeights ? [NoWeightsWarning] : []);

    private static List<string> Truncate(IEnumerable<string> notes)
    {
        var all = notes.ToList();
        if (all.Count <= MaxPerKind) return all;
        return [.. all.Take(MaxPerKind), $"and {all.Count - MaxPerKind} more of this kind"];
    }
}
