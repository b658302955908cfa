using System.Text.RegularExpressions;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Cli.Output;

/// <summary>Shortens the reports of <c>add</c> and <c>adopt</c> about many models.</summary>
internal static partial class ModelListSummary
{
    private const int MaxDetailed = 2, MaxNamed = 3;
    private const string Warning = "warning: ";

    // The starts of the notes about files that are unusable or unsafe, which the daemon does not label as warnings.
    private static readonly string[] _faults = ["missing: ", "broken file", $"{ModelSafetyLabels.DangerousPickle}: "];

    /// <summary>
    /// Whether a preview gives each model only one row. It is never shortened in a pipe or with <c>--wide</c>.
    /// </summary>
    public static bool Applies(TextOutput text, int models) => text.GetShownCount(models, MaxDetailed) < models;

    public static string FormatTotal(IReadOnlyCollection<ulong> sizes) =>
        $"{Plural.Format(sizes.Count, "model")}, {ByteSize.FormatCompact(sizes.Sum(size => (decimal)size))}";

    /// <summary>
    /// Writes one example of each kind of note, and then every distinct warning with all the models that it concerns.
    /// </summary>
    public static void WriteNotes(TextOutput text, IReadOnlyList<(string Name, IEnumerable<string> Notes)> models)
    {
        var notes = models.SelectMany(model => JoinOverflows(model.Notes), (model, note) => (model.Name, Note: note));
        foreach (var kind in notes.OrderBy(one => IsWarning(one.Note)).GroupBy(one => GetKind(one.Name, one.Note)))
        {
            var (model, note) = kind.First();
            var others = kind.Select(one => one.Name).Except([model]).ToList();
            var similar = kind.DistinctBy(one => one.Note).Count() - 1;
            var isWarning = IsWarning(note);
            var suffix = others.Count > 0 ? $" (likewise {FormatOthers(others, models.Count, isWarning)})"
                : similar > 0 ? $" (and {similar} more like this)" : "";
            if (note.StartsWith(Warning, StringComparison.Ordinal)) note = note[Warning.Length..];
            text.Field(isWarning ? "Warning" : "Note", AddModelPreviewReport.FormatProblem(model, note) + suffix);
        }
    }

    private static string FormatOthers(List<string> others, int models, bool namesAll)
    {
        if (others.Count > 1 && others.Count == models - 1) return $"the other {others.Count}";
        return namesAll || others.Count <= MaxNamed ? string.Join(", ", others)
            : $"{string.Join(", ", others.Take(MaxNamed))} and {others.Count - MaxNamed} more";
    }

    /// <summary>Appends each "and 3 more of this kind" to the note before it, without which it means nothing.</summary>
    private static List<string> JoinOverflows(IEnumerable<string> notes)
    {
        List<string> joined = [];
        foreach (var note in notes)
            if (joined.Count > 0 && Overflow().IsMatch(note)) joined[^1] += $", {note}";
            else joined.Add(note);
        return joined;
    }

    private static bool IsWarning(string note) =>
        _faults.Append(Warning).Any(start => note.StartsWith(start, StringComparison.Ordinal));

    // Notes of one kind differ only in the model's name, in commits and numbers, and in the details after a colon.
    private static string GetKind(string model, string note)
    {
        var general = string.Concat(note.Split(model));
        return IsWarning(note)
            ? general : string.Concat(CommitId().Replace(general, "").Split(':')[0].Where(char.IsLetter));
    }

    [GeneratedRegex("^and [0-9]+ more of this kind$")]
    private static partial Regex Overflow();

    [GeneratedRegex(@"\b[0-9a-f]{12,}\b")]
    private static partial Regex CommitId();
}
