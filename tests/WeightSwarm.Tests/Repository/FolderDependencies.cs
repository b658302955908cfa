using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>
/// Dependencies between sibling folders of a project, at every depth. A folder includes its subfolders. Dependencies
/// between a folder's own files and its subfolders are not recorded.
/// </summary>
internal sealed class FolderDependencies
{
    // Folder -> sibling it uses -> the first file that does.
    private readonly SortedDictionary<string, SortedDictionary<string, string>> _uses = new(StringComparer.Ordinal);

    /// <param name="rootNamespace">The namespace of the project's root folder.</param>
    /// <param name="files">Source files, with paths relative to the project.</param>
    public FolderDependencies(string rootNamespace, IReadOnlyCollection<(string Path, string Code)> files)
    {
        var types = files.Select(file => file.Path[..^".cs".Length]).ToHashSet();
        var absolute = new Regex($@"\b{Regex.Escape(rootNamespace)}\.([\w.]+)");
        var relative = new Regex(@"(?<![\w.])[A-Z]\w*(\.\w+)+");
        var folders = files.SelectMany(file => Prefixes(Path.GetDirectoryName(file.Path)!)).ToHashSet();
        foreach (var folder in folders) _uses.Add(folder, new(StringComparer.Ordinal));
        foreach (var (path, text) in files)
        {
            var code = Regex.Replace(text, @"^\s*//.*", "", RegexOptions.Multiline);
            var own = Prefixes(Path.GetDirectoryName(path)!);
            var targets = absolute.Matches(code).Select(match => match.Groups[1].Value.Replace('.', '/')).Concat(
                from match in relative.Matches(code)
                from scope in own.Append("")
                let target = Path.Combine(scope, match.Value.Replace('.', '/'))
                where Prefixes(target).Any(types.Contains)
                select target);
            foreach (var target in targets)
                foreach (var (from, to) in own.Zip(Prefixes(target)).Where(pair => pair.First != pair.Second).Take(1))
                    if (folders.Contains(to)) _uses[from].TryAdd(to, Path.GetFileName(path));
        }
    }

    public static FolderDependencies Read(string project, string rootNamespace) => new(
        rootNamespace,
        [.. RepositoryFiles.Below($"src/{project}", ".cs")
            .Select(path => (Path.GetRelativePath($"src/{project}", path), RepositoryFiles.Text(path)))]);

    /// <summary>The top-level folders.</summary>
    public IEnumerable<string> Layers => _uses.Keys.Where(folder => !folder.Contains('/'));

    /// <summary>The siblings that a folder uses, each with the first file that does.</summary>
    public IReadOnlyDictionary<string, string> GetUses(string folder) => _uses[folder];

    /// <summary>Describes the shortest cycle through each folder, once per cycle:
    /// "A uses B in File.cs, B uses A in Other.cs".</summary>
    public IEnumerable<string> FindCycles()
    {
        var seen = new HashSet<string>();
        foreach (var folder in _uses.Keys)
            if (FindCycle(folder) is { } cycle && seen.Add(string.Join(' ', cycle.Order(StringComparer.Ordinal))))
                yield return string.Join(", ", cycle.Select((from, index) =>
                {
                    var to = cycle[(index + 1) % cycle.Count];
                    return $"{from} uses {to} in {_uses[from][to]}";
                }));
    }

    private List<string>? FindCycle(string start)
    {
        var paths = new Queue<List<string>>([[start]]);
        var reached = new HashSet<string>();
        while (paths.TryDequeue(out var path))
            foreach (var next in _uses[path[^1]].Keys)
                if (next == start) return path;
                else if (reached.Add(next)) paths.Enqueue([.. path, next]);
        return null;
    }

    // "a/b" gives "a" and "a/b".
    private static string[] Prefixes(string path)
    {
        var names = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return [.. names.Select((_, index) => string.Join('/', names[..(index + 1)]))];
    }
}
