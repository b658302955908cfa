using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Content.Provenance;

/// <summary>Whether a commit has a file or folder at some path.</summary>
public enum PathExistence
{
    /// <summary>The available Git objects do not show whether the commit has the path.</summary>
    Unknown,
    /// <summary>The commit has the path.</summary>
    Present,
    /// <summary>The commit does not have the path.</summary>
    Absent,
}

/// <summary>
/// An immutable file listing of a Git commit, built from the tree objects in a <see cref="GitCommitProof"/>. It may be
/// partial: it includes only the folders that lead to the model's files, but lists each of those completely.
/// </summary>
public sealed class CommitFileListing
{
    private readonly SortedDictionary<string, SortedDictionary<string, GitTreeEntry>?> _trees =
        new(StringComparer.Ordinal);
    private readonly string _root;

    /// <param name="root">The id of the verified commit's root tree.</param>
    /// <param name="trees">Untrusted tree objects. Their ids are recomputed.</param>
    public CommitFileListing(string root, IEnumerable<ReadOnlyMemory<byte>> trees)
    {
        _root = root;
        foreach (var tree in trees) _trees[GitObject.ComputeId("tree", tree.Span)] = GitTree.Parse(tree.Span);
    }

    /// <summary>Looks up a '/'-separated path. Symbolic links are not followed.</summary>
    public PathExistence GetState(string path) => GetState(path, out _);

    /// <summary>Whether the commit has the object with this id at a path.</summary>
    public bool Has(string path, string id) => GetState(path, out var item) == PathExistence.Present && item?.Id == id;

    /// <summary>Matches a file with the commit; null if the available objects do not show what it must be.</summary>
    public CommitFileMatch? Match(ManifestFile file) => GetState(file.Path, out var item) switch
    {
        PathExistence.Absent => CommitFileMatch.CreateAbsent(file, "is not in the commit"),
        PathExistence.Present when item is { IsLink: false } => CommitFileMatch.Create(file, item.Id),
        _ => null,
    };

    /// <summary>Whether the commit is known to have a folder at a path.</summary>
    public bool IsFolder(string path) => GetState(path, out var item) == PathExistence.Present && item!.IsFolder;

    /// <summary>Lists the names in a folder; null if the path is not a folder, or its tree is unavailable.</summary>
    public IReadOnlyCollection<string>? ListFolder(string path) =>
        GetState(path, out var item) == PathExistence.Present && item is { IsFolder: true }
            ? _trees.GetValueOrDefault(item.Id)?.Keys : null;

    private PathExistence GetState(string path, out GitTreeEntry? item)
    {
        item = null;
        var folder = _trees.GetValueOrDefault(_root);
        foreach (var name in path.Split('/'))
        {
            if (folder is null) return PathExistence.Unknown;
            if (!folder.TryGetValue(name, out item)) return PathExistence.Absent;
            folder = item.IsFile ? [] : item.IsFolder ? _trees.GetValueOrDefault(item.Id) : null;
        }
        return PathExistence.Present;
    }

    /// <summary>Whether the commit provably has no files other than these.</summary>
    public bool IsCoveredBy(IEnumerable<string> files) => !ListOthers(files).Any();

    /// <summary>
    /// Lists the commit's paths other than these files. A folder that has none of them, or whose tree is unavailable,
    /// is listed instead of its contents.
    /// </summary>
    public IEnumerable<string> ListOthers(IEnumerable<string> files)
    {
        var paths = new SortedSet<string>(files, StringComparer.Ordinal);
        foreach (var file in paths.ToList())
            for (var end = file.IndexOf('/', StringComparison.Ordinal); end >= 0; end = file.IndexOf('/', end + 1))
                paths.Add(file[..end]);
        // Only folders on the way to the files are entered, so trees that repeat each other cannot multiply the work.
        var pending = new Stack<(string Prefix, string Id)>([("", _root)]);
        while (pending.TryPop(out var next))
        {
            var folder = _trees.GetValueOrDefault(next.Id);
            if (folder is null) yield return next.Prefix;
            foreach (var (name, item) in folder ?? [])
                if (!paths.Contains(next.Prefix + name)) yield return next.Prefix + name;
                else if (item.IsFolder) pending.Push(($"{next.Prefix}{name}/", item.Id));
        }
    }
}
