namespace WeightSwarm.Node.Troubles;

/// <summary>Words as sentences.</summary>
internal static class Sentence
{
    private static readonly (long Ms, string Name)[] _units =
        [(86_400_000, "day"), (3_600_000, "hour"), (60_000, "minute"), (1000, "second")];

    /// <summary>With a capital, where it begins with a word.</summary>
    public static string Of(string words) =>
        words.Length == 0 ? "" : char.ToUpperInvariant(words[0]) + words[1..];

    /// <summary>The first few of many, and how many more there are.</summary>
    public static string Some(IReadOnlyCollection<string> names, int most = 3) =>
        string.Join(", ", names.Take(most)) + (names.Count > most
            ? FormattableString.Invariant($" and {names.Count - most} more") : "");

    /// <summary>"1 model", "2 models".</summary>
    public static string Count(long count, string noun) =>
        FormattableString.Invariant($"{count} {noun}{(count == 1 ? "" : "s")}");

    /// <summary>A duration in its largest whole unit, without a sign: "7 days".</summary>
    public static string FormatDuration(long ms)
    {
        var (unit, name) = _units.First(u => Math.Abs(ms) >= u.Ms || u.Ms == 1000);
        return Count(Math.Abs(ms) / unit, name);
    }
}
