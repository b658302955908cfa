using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Formats.Metadata;

/// <summary>
/// Decides which files of a folder, cache, download or torrent belong to a model: those that came from its publisher,
/// and all others except junk and secrets. The user's patterns override both. A pattern without '/' matches at any
/// depth; one with '/' matches from the root (see <see cref="FileGlob"/>). Matching a folder covers its contents.
/// Exclusion overrides inclusion. Included files are published, so inclusion is conservative: as in a shell, only a
/// pattern starting with a dot matches a dotfile, and including an ordinary folder does not include the junk or secrets
/// in it. Immutable.
/// </summary>
public sealed record ModelFileFilter
{
    /// <summary>Maximum number of include patterns, and of exclude patterns.</summary>
    public const int MaxPatterns = 64;

    /// <summary>The filter that accepts everything except junk and secrets.</summary>
    public static readonly ModelFileFilter Default = new([], []);

    private readonly ImmutableArray<FileGlob> _included;
    private readonly ImmutableArray<FileGlob> _excluded;

    /// <param name="include">Patterns for files to include that are skipped by default.</param>
    /// <param name="exclude">Patterns for files to skip that are included by default.</param>
    /// <exception cref="ArgumentException">A pattern is empty or too long, or there are too many.</exception>
    public ModelFileFilter(IReadOnlyCollection<string> include, IReadOnlyCollection<string> exclude)
    {
        if (Math.Max(include.Count, exclude.Count) > MaxPatterns)
            throw new ArgumentException($"there are more than {MaxPatterns} patterns");
        _included = ParseGlobs(include);
        _excluded = ParseGlobs(exclude);
    }

    /// <summary>Whether the daemon made the folder's symbolic links itself, so that they may lead anywhere.</summary>
    public bool FollowsAllLinks { get; init; }

    /// <summary>Whether the Git LFS pointers that <see cref="UnneededPointerFinder"/> finds are left out.</summary>
    public bool SkipsUnneededPointers { get; init; }

    /// <summary>Whether there are any include patterns.</summary>
    public bool HasInclusions => !_included.IsEmpty;

    // The publisher's files and their parent folders.
    private ImmutableSortedSet<string> PublisherPaths { get; init; } = [];

    /// <summary>Returns a filter that accepts the files of a publisher's commit whatever their names are.</summary>
    public ModelFileFilter WithPublisherFiles(IEnumerable<string> paths) => this with
    {
        // Git allows no ".git" in a commit, and restoring one would plant hooks in the user's folder.
        PublisherPaths = paths.Where(path => ModelPath.Validate(path) is null
                && !path.Split('/').Contains(".git", StringComparer.OrdinalIgnoreCase))
            .SelectMany(GetPathAndParents).ToImmutableSortedSet(StringComparer.Ordinal),
    };

    /// <summary>
    /// Whether a path was passed to <see cref="WithPublisherFiles"/>, or is a folder that contains one.
    /// </summary>
    public bool IsFromPublisher(string path) => PublisherPaths.Contains(path);

    /// <summary>
    /// Returns why a file or folder is skipped, or null if it is included. The path is relative and '/'-separated.
    /// <paramref name="bytes"/> is a file's size, and null for a folder.
    /// </summary>
    public FileSkipReason? GetSkipReason(string path, long? bytes = 0) =>
        IsExcluded(path) ? FileSkipReason.Excluded
        : IsFromPublisher(path) || IsIncluded(path) ? null
        : GetDefaultReason(path, bytes) ?? (IsInPartlyIncludedFolder(path) ? FileSkipReason.Junk : null);

    // Whoever includes ".notes/*.json" does not want the rest of that hidden folder published.
    private bool IsInPartlyIncludedFolder(string path) => HasInclusions && GetPathAndParents(path).Any(part =>
        IsHidden(part) && _included.Any(glob => glob.Pattern.StartsWith(part + "/", StringComparison.Ordinal)));

    /// <summary>
    /// Given the files that passed the filter, lists the hidden ones that other programs left in an otherwise exact
    /// copy of a commit. They would turn it into a different model.
    /// </summary>
    public IEnumerable<string> ListStray(IReadOnlyCollection<string> paths) =>
        paths.Any(IsFromPublisher) && paths.All(path => IsFromPublisher(path) || IsHidden(path))
            ? paths.Where(path => !IsFromPublisher(path) && !IsIncluded(path)) : [];

    /// <summary>Whether the name of the file or of a parent folder suggests a secret.</summary>
    public static bool IsSecret(string path, long bytes = 0) => GetDefaultReason(path, bytes) == FileSkipReason.Secret;

    /// <summary>Whether the file or a parent folder is hidden. <c>.gitattributes</c> does not count.</summary>
    public static bool IsHidden(string path) => path.Split('/').Any(SkippedFileNames.IsHidden);

    /// <summary>Whether the file or a parent folder is hidden, or has a name that is skipped by default.</summary>
    public static bool IsHiddenOrSkipped(string path) => IsHidden(path) || GetDefaultReason(path, 0) is not null;

    // The maximum is Secret, so that a key in a junk folder is still a secret.
    private static FileSkipReason? GetDefaultReason(string path, long? bytes) => GetPathAndParents(path)
        .Max(part => SkippedFileNames.GetSkipReason(ModelPath.GetFileName(part), part == path ? bytes : null));

    /// <summary>Whether an exclude pattern matches the path or a parent folder.</summary>
    public bool IsExcluded(string path) =>
        !_excluded.IsEmpty && GetPathAndParents(path).Any(part => _excluded.Any(glob => glob.Matches(part)));

    /// <summary>
    /// Whether an include pattern matches the path itself, or a hidden or skipped parent folder. A match on an
    /// ordinary parent folder does not count.
    /// </summary>
    public bool IsIncluded(string path) => !_included.IsEmpty && GetPathAndParents(path).Any(part =>
        (part == path || IsHiddenOrSkipped(part)) && IsNamed(part));

    /// <summary>Whether an include pattern matches the path itself.</summary>
    public bool IsNamed(string path) => _included.Any(glob => glob.Matches(path) && SatisfiesDotfileRule(glob, path));

    private static IEnumerable<string> GetPathAndParents(string path)
    {
        for (var end = path.Length; end > 0; end = path.LastIndexOf('/', end - 1)) yield return path[..end];
    }

    private static bool SatisfiesDotfileRule(FileGlob glob, string path) =>
        path[path.LastIndexOf('/') + 1] != '.' || glob.Pattern[glob.Pattern.LastIndexOf('/') + 1] == '.';

    private static ImmutableArray<FileGlob> ParseGlobs(IReadOnlyCollection<string> patterns) =>
        [.. patterns.Select(pattern => pattern.TrimEnd('/')).Select(pattern =>
            new FileGlob(pattern.Contains('/', StringComparison.Ordinal) ? pattern.TrimStart('/') : "**/" + pattern))];
}
