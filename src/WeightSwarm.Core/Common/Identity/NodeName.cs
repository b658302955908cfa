using System.Text.RegularExpressions;

namespace WeightSwarm.Core.Common.Identity;

/// <summary>
/// The rules for a node's display name. Any member can choose any name, so a name is always shown beside the id.
/// </summary>
public static partial class NodeName
{
    /// <summary>Maximum length of a name, in UTF-16 code units.</summary>
    public const int MaxLength = 32;

    private const int ShownIdLength = 12;

    /// <summary>Replaces the spaces, apostrophes and dashes that phones and word processors type.</summary>
    public static string Clean(string typed) =>
        Dashes().Replace(Spaces().Replace(typed.Trim(), " "), "-").Replace('’', '\'').Replace('‘', '\'');

    /// <summary>Explains why a text cannot be a name; null if it can. The empty text means "no name".</summary>
    public static string? Validate(string name) =>
        name.Length == 0 ? null
        : name.Length > MaxLength ? $"the name has {name.Length} characters: use at most {MaxLength}"
        : !Allowed().IsMatch(name)
            ? $"'{name}' is not a valid name: start with a letter or digit, and use only those, single spaces and -_.'"
        : IdLike().IsMatch(name) ? $"the name '{name}' looks like a node id: separate its parts with hyphens"
        : Fold(name) == "THISNODE" || name.Contains("weightswarm ", StringComparison.Ordinal)
            ? $"the name '{name}' could be mistaken for the program's own text: choose another"
        : null;

    /// <summary>Returns the name to offer for a host; empty if its name is invalid or identifies nothing.</summary>
    public static string Suggest(string hostName)
    {
        var name = hostName.Split('.')[0];
        // Docker names a container's host after the container's id.
        var isGenerated = name.Length == 12 && name.All(char.IsAsciiHexDigitLower);
        return isGenerated || name == "localhost" || Validate(name) is not null ? "" : name;
    }

    /// <summary>Whether a valid name that a user typed means a node's name, ignoring case and punctuation.</summary>
    public static bool Matches(string typed, string name) =>
        name.Length > 0 && Fold(typed) == Fold(name) && Validate(Clean(typed)) is null;

    /// <summary>Returns "name (id)" with at most 12 characters of the id, or only those if the name is empty.</summary>
    public static string Format(string name, string id)
    {
        var shown = id[..Math.Min(id.Length, ShownIdLength)];
        return name.Length == 0 ? shown : $"{name} ({shown})";
    }

    private static string Fold(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    // The Hangul fillers are letters, but invisible.
    [GeneratedRegex(@"^(?=[\p{L}\p{Nd}])(?: ?[-_.'\p{L}\p{Nd}-[\u115F\u1160\u3164\uFFA0]]\p{M}{0,3})+\z")]
    private static partial Regex Allowed();

    // Eight or more base32 characters with a digit inside, unless they read as two words, as "nas2backup" does.
    [GeneratedRegex(
        @"\b(?=[a-z2-7]{8,}\b)(?!(?:[a-z]*[aeiouy][a-z]*[2-7]*){2}\b)[a-z]*[2-7]+[a-z]", RegexOptions.IgnoreCase)]
    private static partial Regex IdLike();

    [GeneratedRegex(@"\p{Zs}+")]
    private static partial Regex Spaces();

    [GeneratedRegex(@"\p{Pd}")]
    private static partial Regex Dashes();
}
