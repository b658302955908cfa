namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Words as sentences.</summary>
internal static class Sentence
{
    /// <summary>With a capital, where it begins with a word.</summary>
    public static string Of(string words) =>
        words.Length == 0 ? "" : char.ToUpperInvariant(words[0]) + words[1..];

    /// <summary>The first few of many, and how many more there are.</summary>
    public static string Some(IReadOnlyCollection<string> names, int most = 3) =>
        string.Join(", ", names.Take(most)) + (names.Count > most
            ? FormattableString.Invariant($" and {names.Count - most} more") : "");
}
