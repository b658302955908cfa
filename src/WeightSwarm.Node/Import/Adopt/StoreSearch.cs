using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>
/// Finds the models below a folder. A store's format is detected from its content, not its location, because programs
/// reuse each other's stores and users move them.
/// </summary>
internal static class StoreSearch
{
    private const int MaxDepth = 8;

    // Any of these names marks a folder and its subfolders as a single model.
    private static readonly string[] _ofOneModel = ["model_index.json", "config.json", "README.md", ".git"];

    /// <summary>
    /// Lists the models in path order. Skips links to folders, hidden folders and anything unreadable.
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
            // A folder of shards is one model; any other loose weight file is a separate model.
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

    /// <summary>Treats an unreadable folder as empty, so that the search continues.</summary>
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
