using System.Collections.Immutable;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add;

/// <summary>A folder or file that is a model, and what its place says of it.</summary>
/// <param name="Path">Absolute; links to the folder are resolved.</param>
/// <param name="Name">ORG/MODEL, or MODEL alone for old repositories; empty where the place does not say it.</param>
/// <param name="Commit">The commit that the files are of; empty where the place does not say it.</param>
internal sealed record ModelSource(string Path, string Name, string Commit)
{
    /// <summary>The commit was chosen by the revision that was asked for.</summary>
    public bool IsChosen { get; init; }

    /// <summary>The models at a path: one, or each of a whole cache of a hub.</summary>
    /// <param name="path">Absolute.</param>
    /// <param name="revision">As it was asked for; may be empty.</param>
    /// <exception cref="ControlException">It is not clear which revision is meant.</exception>
    public static ImmutableArray<ModelSource> At(string path, string revision)
    {
        var real = Resolve(path);
        if (HubCache.Find(real, revision) is { } snapshot) return [snapshot];
        var repositories = HubCache.Repositories(real);
        return repositories.IsEmpty
            ? [new ModelSource(real, NameOf(real, path), "")]
            : [.. repositories.Select(repository => HubCache.Find(repository, revision)!)];
    }

    /// <summary>
    /// Where a path really lies. A link to a file keeps its name: what it leads to may be called by its hash. A path
    /// that cannot be resolved stays as it is, and the scan says what is the matter with it.
    /// </summary>
    public static string Resolve(string path)
    {
        path = System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path));
        try
        {
            return Directory.Exists(path) ? Posix.RealPath(path)
                : File.Exists(path) ? System.IO.Path.Combine(
                    Posix.RealPath(FolderOf(path)), System.IO.Path.GetFileName(path))
                : path;
        }
        catch (IOException)
        {
            return path;
        }
    }

    /// <summary>As the folder itself says; else as the link says by which it was reached.</summary>
    private static string NameOf(string real, string path)
    {
        path = System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path));
        var isFolder = Directory.Exists(real);
        var name = PlaceName.Of(isFolder ? real : FolderOf(real));
        return name.Length > 0 || path == real ? name : PlaceName.Of(isFolder ? path : FolderOf(path));
    }

    private static string FolderOf(string path) => System.IO.Path.GetDirectoryName(path) ?? "/";
}
