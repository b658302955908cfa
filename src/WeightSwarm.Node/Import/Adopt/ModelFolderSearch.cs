using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>
/// Finds the models below a folder. The layout (Ollama, Hugging Face cache and so on) is detected from the content, not
/// the location, because programs reuse each other's folders and users move them.
/// </summary>
internal static class ModelFolderSearch
{
    private const int MaxDepth = 8;

    // Any of these names marks a folder and its subfolders as a single model.
    private static readonly string[] _modelMarkers = ["model_index.json", "config.json", "README.md", ".git"];

    private static readonly string[] _weightExtensions =
        [".safetensors", ".gguf", ".onnx", ".ckpt", ".pth", ".nemo", ".llamafile"];

    /// <summary>Lists the models in path order. Skips folder links, hidden folders and anything unreadable.</summary>
    public static IEnumerable<DiscoveredModel> FindModels(ToolCacheFolder store, CancellationToken cancellation) =>
        Directory.Exists(store.Path)
            ? SearchFolder(store, store.Path, 0, cancellation)
            : [ModelFolderReader.Read(store, store.Path, cancellation)];

    private static IEnumerable<DiscoveredModel> SearchFolder(
        ToolCacheFolder store, string folder, int depth, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var stored = SmallFileReader.ListOrEmpty(() => ReadProgramStore(store, folder, cancellation));
        if (stored.Count > 0) return stored;
        var files = SmallFileReader.ListOrEmpty(() => Directory.EnumerateFiles(folder).Order(StringComparer.Ordinal));
        var folders = SmallFileReader.ListOrEmpty(
            () => Directory.EnumerateDirectories(folder).Order(StringComparer.Ordinal));
        var weights = files.Where(IsWeightFile).ToList();
        var names = files.Concat(folders).Select(path => Path.GetFileName(path)).ToList();
        var isRoot = names.Contains("model_index.json") || ModelScopeHubCache.FindName(folder) is not null;
        var isSingleModel = isRoot || weights.Count > 0 && (
            names.Intersect(_modelMarkers, StringComparer.OrdinalIgnoreCase).Any()
            // A folder of shards is one model; any other loose weight file is a separate model.
            || weights.Exists(file => ShardFileName.Parse(file) is not null)
            || ModelLocation.FindAll(folder, "")[0].Name.Length > 0
            || LmStudioFolders.FindName(store.LmStudioRoot, folder) is not null);
        if (isSingleModel) return [ModelFolderReader.Read(store, folder, cancellation)];
        return weights.Select(file => ModelFolderReader.Read(store, file, cancellation)).Concat(folders
            .Where(subfolder => depth < MaxDepth && Path.GetFileName(subfolder)[0] != '.')
            .Where(subfolder => store.Tool != KnownToolCaches.ModelScope || Path.GetFileName(subfolder) != "datasets")
            .Where(subfolder => new DirectoryInfo(subfolder).LinkTarget is null)
            .SelectMany(subfolder => SearchFolder(store, subfolder, depth + 1, cancellation)));
    }

    private static IEnumerable<DiscoveredModel> ReadProgramStore(
        ToolCacheFolder store, string folder, CancellationToken cancellation)
    {
        if (OllamaCacheReader.IsStore(folder)) return OllamaCacheReader.Read(store, folder);
        if (LlamaCppCacheReader.IsCache(folder)) return LlamaCppCacheReader.Read(store, folder);
        return HuggingFaceCache.ListRepositories(folder)
            .Where(repository => Path.GetDirectoryName(repository) == folder)
            .SelectMany(repository => HuggingFaceCache.ListSnapshots(repository))
            .Select(snapshot => ModelFolderReader.Read(store, snapshot, cancellation));
    }

    /// <summary>Whether a file name almost certainly denotes weights.</summary>
    private static bool IsWeightFile(string path)
    {
        var extension = Path.GetExtension(path).ToLowerInvariant();
        return _weightExtensions.Contains(extension)
            || extension == ".bin" && Path.GetFileName(path).Contains("model", StringComparison.Ordinal);
    }
}
