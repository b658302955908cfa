namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Helpers for building sentences.</summary>
internal static class Sentence
{
    /// <summary>Capitalises the first character.</summary>
    public static string Of(string words) =>
        words.Length == 0 ? "" : char.ToUpperInvariant(words[0]) + words[1..];

    /// <summary>Joins the first few names and appends the number of the others.</summary>
    public static string Some(IReadOnlyCollection<string> names, int most = 3) =>
        string.Join(", ", names.Take(most)) + (names.Count > most
            ? FormattableString.Invariant($" and {names.Count - most} more") : "");
}
