using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Import.Add.Formats;

/// <summary>Formats the results of inspecting a model's weights as notes for its owner.</summary>
public static class ModelFileProblemFormatter
{
    internal const string NoWeightsWarning = "warning: there are no weights among these files";

    private const int MaxPerKind = 8;

    /// <summary>Returns the notes for the user about an inspected model.</summary>
    public static IEnumerable<string> Format(ModelInspectionResult inspection) =>
    [
        .. Truncate(inspection.Errors.Select(f => $"broken file, added as it is: {f}")),
        .. FormatMissing(inspection),
        .. Truncate(inspection.Hazards.Where(h => h.Label != ModelSafetyLabels.ContainsPickle)
            .Concat(inspection.Hazards.Where(h => h.Label == ModelSafetyLabels.ContainsPickle))
            .DistinctBy(h => h.File).Select(h => $"{h.Label}: '{h.File}' {h.Reason}")),
        .. Truncate(inspection.Notes),
    ];

    /// <summary>Returns a note for each of the first missing files.</summary>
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
