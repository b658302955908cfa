using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>A model's folder or file, with the name and commit implied by its location.</summary>
/// <param name="Path">Absolute; links to the folder are resolved.</param>
/// <param name="Name">ORG/MODEL, or just MODEL for old repositories; empty if unknown.</param>
/// <param name="Commit">The commit that the files come from; empty if unknown.</param>
internal sealed record ModelLocation(string Path, string Name, string Commit)
{
    /// <summary>Whether the path named no commit, so one was chosen from the Hugging Face cache.</summary>
    public bool IsChosen { get; init; }

    /// <summary>Whether the path was that of a whole cache, and so named no model.</summary>
    public bool IsInWholeCache { get; init; }

    /// <summary>Whether the organisation is only the name of the parent folder.</summary>
    public bool IsNameGuessed { get; init; }

    /// <summary>
    /// Finds the model at an absolute path, or every model if the path is a Hugging Face cache. The revision may be
    /// empty.
    /// </summary>
    /// <exception cref="CommandException">The revision is ambiguous.</exception>
    public static ImmutableArray<ModelLocation> FindAll(string path, string revision)
    {
        var real = Resolve(path);
        if (HubCache.Find(real, revision) is { } snapshot) return [snapshot];
        var repositories = HubCache.ListRepositories(real);
        return repositories.IsEmpty
            ? [Detect(real, path)]
            : [.. repositories.Select(
                repository => HubCache.Find(repository, revision)! with { IsInWholeCache = true })];
    }

    /// <summary>
    /// Resolves links in a path. A link to a file keeps its name, because its target may be named by hash. An
    /// unresolvable path is returned unchanged, and the scan reports the error.
    /// </summary>
    public static string Resolve(string path)
    {
        path = System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path));
        try
        {
            return Directory.Exists(path) ? Posix.RealPath(path)
                : File.Exists(path) ? System.IO.Path.Combine(
                    Posix.RealPath(GetParentFolder(path)), System.IO.Path.GetFileName(path))
                : path;
        }
        catch (IOException)
        {
            return path;
        }
    }

    /// <summary>Detects the model's name from the symlink-resolved path, or else from the path as given.</summary>
    public static ModelLocation Detect(string real, string path)
    {
        path = System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path));
        string[] folders = Directory.Exists(real) ? [real, path] : [GetParentFolder(real), GetParentFolder(path)];
        var name = folders.Distinct().Select(ModelNameDetector.Detect).FirstOrDefault(found => found is not null);
        var guess = folders.Select(ModelNameDetector.Guess).FirstOrDefault(found => found is not null);
        return new ModelLocation(real, name ?? guess ?? "", "") { IsNameGuessed = name is null && guess is not null };
    }

    private static string GetParentFolder(string path) => System.IO.Path.GetDirectoryName(path) ?? "/";
}
