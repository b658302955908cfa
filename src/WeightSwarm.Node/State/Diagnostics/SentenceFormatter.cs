namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>Formats parts of diagnostic messages.</summary>
public static class SentenceFormatter
{
    /// <summary>Makes the first character upper case.</summary>
    public static string Capitalise(string text) =>
        text.Length == 0 ? "" : char.ToUpperInvariant(text[0]) + text[1..];

    /// <summary>Joins names for use in a sentence: "a and b", "a, b and c" or "a, b, c and 2 more".</summary>
    public static string JoinWithAnd(IReadOnlyList<string> names, int max = 3) =>
        names.Count < 2 || names.Count > max ? JoinFirst(names, max)
            : $"{string.Join(", ", names.SkipLast(1))} and {names[^1]}";

    /// <summary>Joins the first names with commas, and says how many more there are.</summary>
    public static string JoinFirst(IReadOnlyCollection<string> names, int max = 3) =>
        string.Join(", ", names.Take(max)) + (names.Count > max
            ? FormattableString.Invariant($" and {names.Count - max} more") : "");
}
