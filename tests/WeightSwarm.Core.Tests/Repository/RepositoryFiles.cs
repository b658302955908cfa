using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>The repository's files, without build output or stray files.</summary>
public static class RepositoryFiles
{
    /// <summary>Absolute path of the repository.</summary>
    public static string Root { get; } = FindRoot();

    private static readonly Lazy<string[]> _all = new(() => ProjectFileLister.List(Root));

    /// <summary>All files, as paths relative to the repository with '/' between segments.</summary>
    public static IReadOnlyList<string> All => _all.Value;

    /// <summary>Returns the files under a folder whose names have the given suffix.</summary>
    public static IEnumerable<string> Below(string folder, string ending) => All.Where(path =>
        path.StartsWith(folder + "/", StringComparison.Ordinal) && path.EndsWith(ending, StringComparison.Ordinal));

    public static string Absolute(string path) => Path.Combine(Root, path);

    public static string Text(string path) => File.ReadAllText(Absolute(path));

    public static string[] Lines(string path) => File.ReadAllLines(Absolute(path));

    public static bool IsExecutable(string path) =>
        File.GetUnixFileMode(Absolute(path)).HasFlag(UnixFileMode.UserExecute);

    /// <summary>"path:line: text" for every line of the files that matches.</summary>
    public static IEnumerable<string> Matches(IEnumerable<string> paths, Regex pattern) =>
        from path in paths
        from line in Lines(path).Select((text, index) => (Text: text, Number: index + 1))
        where pattern.IsMatch(line.Text)
        select $"{path}:{line.Number}: {line.Text.Trim()}";

    /// <summary>Fails with the reason and the findings, if there are any.</summary>
    public static void AssertNone(string reason, IEnumerable<string> findings)
    {
        var found = findings.ToArray();
        Assert.True(found.Length == 0, $"{reason}\n  {string.Join("\n  ", found)}");
    }

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "WeightSwarm.sln")))
            folder = folder.Parent;
        return folder?.FullName
            ?? throw new InvalidOperationException($"no WeightSwarm.sln above {AppContext.BaseDirectory}");
    }
}
