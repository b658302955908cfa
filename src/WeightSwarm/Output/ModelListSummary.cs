namespace WeightSwarm.Cli.Output;

/// <summary>Shortens the reports of <c>add</c> and <c>adopt</c> about many models.</summary>
internal static class ModelListSummary
{
    private const int MaxDetailed = 2, MaxNamed = 3;

    /// <summary>Whether each model gets only one row. Piped output and <c>--wide</c> are never shortened.</summary>
    public static bool Applies(TextOutput text, int models) => text.GetShownCount(models, MaxDetailed) < models;

    public static string FormatTotal(IReadOnlyCollection<ulong> sizes) =>
        $"{Plural.Format(sizes.Count, "model")}, {ByteSize.FormatCompact(sizes.Sum(size => (decimal)size))}";

    /// <summary>Writes every distinct warning, and one example of each other kind of note.</summary>
    public static void WriteNotes(TextOutput text, IEnumerable<(string Model, string Note)> notes)
    {
        foreach (var kind in notes.GroupBy(GetKind))
        {
            var (model, note) = kind.First();
            var others = kind.Select(one => one.Model).Except([model]).ToList();
            var more = others.Count > MaxNamed ? $" and {others.Count - MaxNamed} more" : "";
            text.Line(AddModelPreviewReport.FormatProblem(model, note)
                + (others.Count > 0 ? $" (likewise {string.Join(", ", others.Take(MaxNamed))}{more})"
                    : kind.Count() > 1 ? $" (and {kind.Count() - 1} more like this)" : ""));
        }
    }

    // Notes of one kind differ only in the model's name, in numbers, and in the details after a colon.
    private static string GetKind((string Model, string Note) one)
    {
        var note = string.Concat(one.Note.Split(one.Model));
        return note.StartsWith("warning: ", StringComparison.Ordinal)
            ? note : string.Concat(note.Split(':')[0].Where(char.IsLetter));
    }
}
