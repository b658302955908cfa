using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>The repository's files, without build output.</summary>
public static class RepositoryFiles
{
    /// <summary>Absolute path of the repository.</summary>
    public static string Root { get; } = FindRoot();

    private static readonly Lazy<string[]> _all =
        new(() => [.. Walk(new DirectoryInfo(Root)).Order(StringComparer.Ordinal)]);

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

    private static IEnumerable<string> Walk(DirectoryInfo folder)
    {
        // In a linked worktree, .git is a file.
        foreach (var file in folder.EnumerateFiles())
            if (file is { LinkTarget: null, Name: not ".git" }) yield return Path.GetRelativePath(Root, file.FullName);
        foreach (var child in folder.EnumerateDirectories())
        {
            if (child.LinkTarget is not null || _ignored.Value.Contains(child.Name)) continue;
            foreach (var path in Walk(child)) yield return path;
        }
    }

    // Read from .gitignore so that there is only one list.
    private static readonly Lazy<HashSet<string>> _ignored = new(() =>
    [
        ".git",
        .. File.ReadLines(Path.Combine(Root, ".gitignore"))
            .Where(line => line.EndsWith('/')).Select(line => line.TrimEnd('/').TrimStart('/')),
    ]);

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "WeightSwarm.sln")))
            folder = folder.Parent;
        return folder?.FullName
            ?? throw new InvalidOperationException($"no WeightSwarm.sln above {AppContext.BaseDirectory}");
    }
}
