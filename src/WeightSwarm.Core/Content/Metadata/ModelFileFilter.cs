using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>
/// Immutable filter that selects a model's files in a folder: everything except junk, secrets and excluded paths, plus
/// included ones. A pattern without '/' matches at any depth; one with '/' matches from the root (see
/// <see cref="FileGlob"/>). Matching a folder covers its contents. Exclusion overrides inclusion. Included files are
/// published, so inclusion is conservative: as in a shell, only a pattern starting with a dot matches a dotfile, and
/// including an ordinary folder does not include the junk or secrets in it.
/// </summary>
public sealed class ModelFileFilter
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

    /// <summary>
    /// Whether the files were downloaded from a model hub such as Hugging Face. If so, files that the model needs are
    /// kept even if they seem to contain a secret; see <see cref="SecretScanner.IsEssential"/>.
    /// </summary>
    public bool IsPublished { get; init; }

    /// <summary>Whether there are any include patterns.</summary>
    public bool HasInclusions => !_included.IsEmpty;

    /// <summary>
    /// Returns why a file or folder is skipped, judging by its own name, or null if it is included. The path is
    /// relative and '/'-separated, and its parent folders must already have passed the filter.
    /// </summary>
    public FileSkipReason? GetSkipReason(string path)
    {
        if (IsExcluded(path)) return FileSkipReason.Excluded;
        var kind = SkippedFileNames.GetSkipReason(ModelPath.GetFileName(path));
        return kind is not null && IsIncluded(path) ? null : kind;
    }

    /// <summary>Whether the name of the file or of a parent folder suggests a secret.</summary>
    public static bool IsSecret(string path) =>
        path.Split('/').Any(name => SkippedFileNames.GetSkipReason(name) == FileSkipReason.Secret);

    /// <summary>Whether the name of the file or of a parent folder causes it to be skipped by default.</summary>
    public static bool IsSkippedByDefault(string path) =>
        path.Split('/').Any(name => SkippedFileNames.GetSkipReason(name) is not null);

    /// <summary>Whether an exclude pattern matches the path or a parent folder.</summary>
    public bool IsExcluded(string path) =>
        !_excluded.IsEmpty && GetPathAndParents(path).Any(part => _excluded.Any(glob => glob.Matches(part)));

    /// <summary>
    /// Whether an include pattern matches the path itself, or a parent folder that is skipped by default. A match on an
    /// ordinary parent folder does not count.
    /// </summary>
    public bool IsIncluded(string path) => !_included.IsEmpty && GetPathAndParents(path).Any(part =>
        (part == path || IsSkippedByDefault(part))
        && _included.Any(glob => glob.Matches(part) && SatisfiesDotfileRule(glob, part)));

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
