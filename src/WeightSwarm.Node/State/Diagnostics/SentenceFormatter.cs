namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>Formats parts of diagnostic messages.</summary>
internal static class SentenceFormatter
{
    public static string Capitalise(string text) =>
        text.Length == 0 ? "" : char.ToUpperInvariant(text[0]) + text[1..];

    public static string JoinFirst(IReadOnlyCollection<string> names, int max = 3) =>
        string.Join(", ", names.Take(max)) + (names.Count > max
            ? FormattableString.Invariant($" and {names.Count - max} more") : "");
}
