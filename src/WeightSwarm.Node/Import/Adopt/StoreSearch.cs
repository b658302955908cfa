using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>
/// Finds the models below a folder. What lies in a folder says whose it is, and not its place: programs take over each
/// other's, and people move them.
/// </summary>
internal static class StoreSearch
{
    private const int MaxDepth = 8;

    // With one of these, all files of a folder belong together, and so do the folders in it.
    private static readonly string[] _ofOneModel = ["model_index.json", "config.json", "README.md", ".git"];

    /// <summary>
    /// The models, in order of their paths. Links to folders are not followed, and hidden folders not looked into; what
    /// cannot be read is left out.
    /// </summary>
    public static IEnumerable<FoundModel> ModelsIn(ModelStore store, CancellationToken cancellation) =>
        Directory.Exists(store.Path)
            ? In(store, store.Path, 0, cancellation)
            : [FolderReader.Read(store, store.Path, cancellation)];

    private static IEnumerable<FoundModel> In(
        ModelStore store, string folder, int depth, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (Listed(() => OfPrograms(store, folder, cancellation)) is { Count: > 0 } kept) return kept;
        var files = Listed(() => Directory.EnumerateFiles(folder).Order(StringComparer.Ordinal));
        var folders = Listed(() => Directory.EnumerateDirectories(folder).Order(StringComparer.Ordinal));
        var weights = files.Where(WeightNames.IsOne).ToList();
        var names = files.Concat(folders).Select(path => Path.GetFileName(path)).ToList();
        var isOne = names.Contains("model_index.json") || weights.Count > 0 && (
            names.Intersect(_ofOneModel, StringComparer.OrdinalIgnoreCase).Any()
            // Shards are one model, for which their folder stands; what else lies loose is one each.
            || weights.Exists(file => ShardName.Parse(file) is not null)
            || ModelSource.At(folder, "")[0].Name.Length > 0);
        if (isOne) return [FolderReader.Read(store, folder, cancellation)];
        return weights.Select(file => FolderReader.Read(store, file, cancellation)).Concat(folders
            .Where(below => depth < MaxDepth && Path.GetFileName(below)[0] != '.')
            .Where(below => new DirectoryInfo(below).LinkTarget is null)
            .SelectMany(below => In(store, below, depth + 1, cancellation)));
    }

    private static IEnumerable<FoundModel> OfPrograms(ModelStore store, string folder, CancellationToken cancellation)
    {
        if (OllamaStore.IsOne(folder)) return OllamaStore.Read(store, folder);
        if (LlamaCache.IsOne(folder)) return LlamaCache.Read(store, folder);
        return HubCache.Repositories(folder).Where(repository => Path.GetDirectoryName(repository) == folder)
            .SelectMany(repository => HubCache.SnapshotsOf(repository))
            .Select(snapshot => FolderReader.Read(store, snapshot, cancellation));
    }

    /// <summary>One folder that is closed is no reason to leave out the others.</summary>
    private static List<T> Listed<T>(Func<IEnumerable<T>> list)
    {
        try
        {
            return [.. list()];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
