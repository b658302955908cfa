using System.Diagnostics;

namespace WeightSwarm.Tests.Repository;

/// <summary>
/// Tells the project's files from whatever else is in its folder, such as a saved log or a downloaded model. In a
/// clone, git knows them. In a source archive, they are recognised by their location and type.
/// </summary>
internal static class ProjectFileLister
{
    private const string Solution = "WeightSwarm.sln";

    private static readonly string[] _topFiles =
        [Solution, "README.md", "Directory.Build.props", "Directory.Build.targets", "Directory.Packages.props"];
    private static readonly string[] _topFolders = [".ci", ".github", "deploy", "docs", "protos", "src", "tests"];

    // Without .txt and .json, which are common names for saved output.
    private static readonly string[] _sourceExtensions =
    [
        ".cmake", ".cpp", ".cs", ".csproj", ".css", ".h", ".hpp", ".js", ".md", ".mjs", ".patch", ".props", ".proto",
        ".py", ".service", ".sh", ".sql", ".targets", ".yaml", ".yml",
    ];

    // Skips what cannot be read, too.
    private static readonly EnumerationOptions _visible =
        new() { AttributesToSkip = FileAttributes.Hidden | FileAttributes.ReparsePoint };

    /// <summary>Returns sorted paths, relative to <paramref name="root"/>.</summary>
    public static string[] List(string root)
    {
        var paths = ListRecognised(root);
        var tracked = ListTracked(root);
        // A new C# file is compiled even before it is added to git.
        if (tracked.Contains(Solution)) paths = tracked.Union(paths.Where(path => Path.GetExtension(path) == ".cs"));
        return [.. paths.Where(path => File.Exists(Path.Combine(root, path))).Order(StringComparer.Ordinal)];
    }

    /// <summary>Returns nothing if there is no clone, or git is missing or refuses to read it.</summary>
    private static string[] ListTracked(string root)
    {
        using var git = Process.Start(new ProcessStartInfo("sh", ["-c", "test -e .git && git ls-files -z 2>/dev/null"])
        {
            WorkingDirectory = root,
            RedirectStandardOutput = true,
        })!;
        return git.StandardOutput.ReadToEnd().Split('\0', StringSplitOptions.RemoveEmptyEntries);
    }

    private static IEnumerable<string> ListRecognised(string root)
    {
        var ignored = File.ReadLines(Path.Combine(root, ".gitignore"))
            .Where(line => line.EndsWith('/')).Select(line => line.Trim('/')).ToHashSet();
        return _topFolders.Select(name => new DirectoryInfo(Path.Combine(root, name)))
            .Where(folder => folder.Exists)
            .SelectMany(folder => Walk(folder, ignored))
            .Where(IsSource)
            .Select(file => Path.GetRelativePath(root, file.FullName))
            .Concat(_topFiles);
    }

    private static IEnumerable<FileInfo> Walk(DirectoryInfo folder, HashSet<string> ignored) =>
        folder.EnumerateDirectories("*", _visible)
            .Where(child => !ignored.Contains(child.Name))
            .SelectMany(child => Walk(child, ignored))
            .Concat(folder.EnumerateFiles("*", _visible));

    private static bool IsSource(FileInfo file) => file.Extension switch
    {
        "" => file.UnixFileMode.HasFlag(UnixFileMode.UserExecute),
        ".json" => file.Directory!.Name == "vectors",
        _ => _sourceExtensions.Contains(file.Extension),
    };
}
