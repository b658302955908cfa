using System.Text.RegularExpressions;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>Formats parts of diagnostic messages.</summary>
public static partial class SentenceFormatter
{
    /// <summary>Makes the first letter upper case, unless the text starts with a name, a path or a URL.</summary>
    public static string Capitalise(string text) =>
        FirstWord().IsMatch(text) ? char.ToUpperInvariant(text[0]) + text[1..] : text;

    /// <summary>Joins names for use in a sentence: "a and b", "a, b and c" or "a, b, c and 2 more".</summary>
    public static string JoinWithAnd(IReadOnlyList<string> names, int max = 3) =>
        names.Count < 2 || names.Count > max ? JoinFirst(names, max)
            : $"{string.Join(", ", names.SkipLast(1))} and {names[^1]}";

    /// <summary>Joins the first names with commas, and says how many more there are.</summary>
    public static string JoinFirst(IReadOnlyCollection<string> names, int max = 3) =>
        string.Join(", ", names.Take(max)) + (names.Count > max
            ? FormattableString.Invariant($" and {names.Count - max} more") : "");

    // A node's name is followed by its id.
    [GeneratedRegex(@"^[a-z']+[,:;.]?(?:$| (?!\([a-z2-7]{12}\)))")]
    private static partial Regex FirstWord();
}
