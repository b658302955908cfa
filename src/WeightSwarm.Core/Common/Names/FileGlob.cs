using System.IO.Enumeration;

namespace WeightSwarm.Core.Common.Names;

/// <summary>
/// An immutable, case-sensitive glob over a model's relative paths. Within a segment, <c>?</c> matches one character
/// and <c>*</c> any number; a <c>**</c> segment matches zero or more segments; everything else is literal. The entire
/// path must match: "*.json" matches only top-level files, "**/*.json" files at any depth.
/// </summary>
public sealed class FileGlob
{
    private readonly string[] _segments;

    /// <param name="pattern">At most <see cref="ModelPath.MaxPathBytes"/> characters.</param>
    /// <exception cref="ArgumentException">The pattern is empty or too long.</exception>
    public FileGlob(string pattern)
    {
        if (pattern.Length is 0 or > ModelPath.MaxPathBytes)
            throw new ArgumentException(
                $"a pattern must have 1 to {ModelPath.MaxPathBytes} characters", nameof(pattern));
        Pattern = pattern;
        _segments = pattern.Split('/');
    }

    /// <summary>The pattern that an entire path must match.</summary>
    public string Pattern { get; }

    /// <summary>The text that <see cref="ParseArgument"/> read; null if the program chose the pattern.</summary>
    private string? Typed { get; init; }

    /// <summary>Whether a user asked for this pattern, so that it is an error if no file matches.</summary>
    public bool IsRequired => Typed is not null;

    /// <summary>Text that <see cref="ParseArgument"/> reads as this pattern, for messages and commands.</summary>
    public string Argument => Typed ?? ToArgument(Pattern);

    /// <summary>
    /// Parses a value of <c>--files</c>. A pattern without '/' matches at any depth, and one with '/' from the top.
    /// A final '/' selects everything in a folder. Returns null if the text is empty or too long.
    /// </summary>
    public static FileGlob? ParseArgument(string text)
    {
        var body = text.TrimEnd('/');
        var pattern = body.Contains('/', StringComparison.Ordinal) ? body.TrimStart('/') : $"**/{body}";
        if (text.EndsWith('/')) pattern += "/*/**";
        return body.Length == 0 || pattern.Length > ModelPath.MaxPathBytes ? null : new(pattern) { Typed = text };
    }

    /// <summary>Returns the value of <c>--files</c> for a path, or for a pattern over entire paths.</summary>
    public static string ToArgument(string pattern) =>
        pattern.Contains('/', StringComparison.Ordinal) ? pattern : $"/{pattern}";

    /// <summary>Lists each pattern that <see cref="IsRequired"/> and matches no path.</summary>
    public static List<FileGlob> ListUnmatched(IEnumerable<FileGlob> globs, IEnumerable<string> paths) =>
        [.. globs.Where(glob => glob.IsRequired && !paths.Any(glob.Matches))];

    /// <summary>Whether the pattern matches the entire path.</summary>
    public bool Matches(string path)
    {
        var names = path.Split('/');
        // covered[n]: the segments so far can match the first n names. No backtracking, so no pattern is slow.
        var covered = new bool[names.Length + 1];
        covered[0] = true;
        foreach (var segment in _segments) covered = Advance(covered, segment, names);
        return covered[names.Length];
    }

    /// <summary>Whether the pattern could match a file at any depth in a folder whose contents are unknown.</summary>
    public bool MayMatchBelow(string folder)
    {
        var names = folder.Split('/');
        for (var n = 0; n < Math.Min(names.Length, _segments.Length); n++)
        {
            if (_segments[n] == "**") return true;
            if (!MatchesName(_segments[n], names[n])) return false;
        }
        return _segments.Length > names.Length;
    }

    private static bool[] Advance(bool[] covered, string segment, string[] names)
    {
        var next = new bool[covered.Length];
        for (var n = 0; n < covered.Length; n++)
        {
            if (segment == "**") next[n] = covered[n] || (n > 0 && next[n - 1]);
            else next[n] = n > 0 && covered[n - 1] && MatchesName(segment, names[n - 1]);
        }
        return next;
    }

    /// <summary>Whether a single-segment pattern matches an entire name.</summary>
    internal static bool MatchesName(string pattern, string name) =>
        FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false);
}
