using System.Collections.Immutable;
using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>
/// Which files of a folder are a model's: all but litter, secrets and what the owner excludes; and what the owner
/// includes. A pattern without '/' names files and folders at every depth, one with '/' a path from the top (see
/// <see cref="FileGlob"/>); of a folder that is named, everything below is. Exclusion goes before inclusion. Since what
/// is included is published, a wide pattern includes little: as in a shell, only one that begins with a dot names a
/// dotfile, and a folder that is a part of the model anyway brings nothing with it that is not. Immutable.
/// </summary>
public sealed class FileChoice
{
    /// <summary>Most patterns of a kind.</summary>
    public const int MaxPatterns = 64;

    /// <summary>Without a wish of the owner's.</summary>
    public static readonly FileChoice Default = new([], []);

    private readonly ImmutableArray<FileGlob> _included;
    private readonly ImmutableArray<FileGlob> _excluded;

    /// <param name="include">Patterns of what is taken though it would be left out.</param>
    /// <param name="exclude">Patterns of what is left out though it would be taken.</param>
    /// <exception cref="ArgumentException">A pattern is empty or too long, or there are too many.</exception>
    public FileChoice(IReadOnlyCollection<string> include, IReadOnlyCollection<string> exclude)
    {
        if (Math.Max(include.Count, exclude.Count) > MaxPatterns)
            throw new ArgumentException($"there are more than {MaxPatterns} patterns");
        _included = Globs(include);
        _excluded = Globs(exclude);
    }

    /// <summary>Whether the owner wants anything that is left out by itself.</summary>
    public bool HasInclusions => !_included.IsEmpty;

    /// <summary>Why a file or folder is left out, by its own name; null when it is taken.</summary>
    /// <param name="path">Relative, '/' between segments. That its folders are taken was found out before.</param>
    public LeftOutKind? Of(string path)
    {
        if (IsExcluded(path)) return LeftOutKind.Excluded;
        var kind = ForeignNames.Of(path[(path.LastIndexOf('/') + 1)..]);
        return kind is not null && IsIncluded(path) ? null : kind;
    }

    /// <summary>Whether its name, or that of a folder that it lies in, is a secret's.</summary>
    public static bool IsSecret(string path) =>
        path.Split('/').Any(name => ForeignNames.Of(name) == LeftOutKind.Secret);

    /// <summary>Whether it would be left out for its name, or that of a folder that it lies in.</summary>
    public static bool IsForeign(string path) => path.Split('/').Any(name => ForeignNames.Of(name) is not null);

    /// <summary>Whether the owner excludes it, or a folder that it lies in.</summary>
    public bool IsExcluded(string path) => Names(_excluded, path);

    /// <summary>Whether the owner includes it, or a folder that it lies in and that would be left out.</summary>
    public bool IsIncluded(string path) => !_included.IsEmpty && WithFolders(path).Any(part =>
        (part == path || IsForeign(part)) && _included.Any(glob => glob.Matches(part) && NamesDot(glob, part)));

    private static bool Names(ImmutableArray<FileGlob> globs, string path) =>
        !globs.IsEmpty && WithFolders(path).Any(part => globs.Any(glob => glob.Matches(part)));

    /// <summary>A path, and each folder that it lies in.</summary>
    private static IEnumerable<string> WithFolders(string path)
    {
        for (var end = path.Length; end > 0; end = path.LastIndexOf('/', end - 1)) yield return path[..end];
    }

    private static bool NamesDot(FileGlob glob, string path) =>
        path[path.LastIndexOf('/') + 1] != '.' || glob.Pattern[glob.Pattern.LastIndexOf('/') + 1] == '.';

    private static ImmutableArray<FileGlob> Globs(IReadOnlyCollection<string> patterns) =>
        [.. patterns.Select(pattern => pattern.TrimEnd('/')).Select(pattern =>
            new FileGlob(pattern.Contains('/', StringComparison.Ordinal) ? pattern.TrimStart('/') : "**/" + pattern))];
}
