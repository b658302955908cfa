using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>Reads, checks and writes the values of <c>--files</c> for commands that get a model back.</summary>
public static class FilePatterns
{
    /// <summary>The most patterns that a daemon accepts in one request.</summary>
    public const int MaxCount = 1024;

    /// <summary>Parses each value with <see cref="FileGlob.ParseArgument"/>.</summary>
    /// <exception cref="CommandException">A pattern is empty or too long.</exception>
    public static ImmutableArray<FileGlob> Parse(IEnumerable<string> patterns) =>
    [
        .. patterns.Select(pattern => FileGlob.ParseArgument(pattern) ?? throw new CommandException(
            ErrorCode.BadGlob,
            $"a value of --files is empty or too long; a path has at most {ModelPath.MaxPathBytes} characters")),
    ];

    /// <summary>Returns the options that select exactly these paths, each after a space.</summary>
    public static string FormatOptions(IEnumerable<string> paths) =>
        string.Concat(paths.Select(path => $" --files {ShellQuoting.Quote(FileGlob.ToArgument(path))}"));

    /// <summary>Selects the files that match any pattern, or all files if there are no patterns.</summary>
    /// <param name="files">A model's files.</param>
    /// <param name="getPath">Returns a file's path in the model.</param>
    /// <param name="globs">The patterns.</param>
    /// <param name="model">The model, for the error.</param>
    /// <param name="hint">The end of the error, which helps the user to find the right pattern.</param>
    /// <exception cref="CommandException">One of the user's patterns matches no file, or none is selected.</exception>
    public static List<T> Select<T>(
        IReadOnlyCollection<T> files, Func<T, string> getPath, ImmutableArray<FileGlob> globs, string model,
        string hint)
    {
        var selected = files.Where(file => globs.IsEmpty || globs.Any(glob => glob.Matches(getPath(file)))).ToList();
        var unmatched = selected.Count == 0 ? [.. globs] : FileGlob.ListUnmatched(globs, selected.Select(getPath));
        if (unmatched.Count == 0) return selected;
        var patterns = string.Join(" or ", unmatched.Select(glob => $"'{glob.Argument}'"));
        throw new CommandException(ErrorCode.NoSuchFile, $"no file of {model} matches {patterns}; {hint}");
    }
}
