using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// Finds the models below a folder. The layout (Ollama, Hugging Face cache and so on) is detected from the content, not
/// the location, because programs reuse each other's folders and users move them.
/// </summary>
internal static class ModelFolderSearch
{
    private const int MaxDepth = 8;

    // Any of these names marks a folder and its subfolders as a single model.
    private static readonly string[] _modelMarkers =
        ["config.json", "adapter_config.json", "params.json", "checklist.chk", ".metadata", "README.md", ".git"];

    private static readonly string[] _weightExtensions =
    [
        ".safetensors", ".gguf", ".onnx", ".ckpt", ".pth", ".pt", ".nemo", ".llamafile", ".distcp", ".keras", ".tflite",
        ".pdparams",
    ];

    /// <summary>Lists the models in path order. Skips folder links, hidden folders and anything unreadable.</summary>
    public static IEnumerable<DiscoveredModel> FindModels(ToolCacheFolder store, CancellationToken cancellation) =>
        Directory.Exists(store.Path)
            ? SearchFolder(store, store.Path, 0, cancellation).Select(MarkIfLinked)
            : [ModelFolderReader.Read(store, store.Path, cancellation)];

    /// <summary>
    /// Requires the user to name a model whose files link elsewhere. The scan checks the links in a model's own folder,
    /// and Ollama's blobs are verified against their names.
    /// </summary>
    private static DiscoveredModel MarkIfLinked(DiscoveredModel model)
    {
        if (model.OllamaName.Length > 0 || Directory.Exists(model.Path)) return model;
        var links = new ModelLinkPolicy(Path.GetDirectoryName(model.Path)!, ModelFileFilter.Default);
        var targets = model.Files.Select(file => links.FindForeignTarget(Path.GetFileName(file.FullPath)));
        return targets.OfType<string>().FirstOrDefault() is { } target
            ? model with { PrivateReason = $"links to {ShellQuoting.Quote(target)}, outside its folder" } : model;
    }

    private static IEnumerable<DiscoveredModel> SearchFolder(
        ToolCacheFolder store, string folder, int depth, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var stored = FolderLister.ListOrEmpty(() => ReadProgramStore(store, folder, cancellation));
        var files = FolderLister.ListOrEmpty(() => Directory.EnumerateFiles(folder).Order(StringComparer.Ordinal));
        var folders = FolderLister.ListOrEmpty(
            () => Directory.EnumerateDirectories(folder).Order(StringComparer.Ordinal));
        var names = files.Concat(folders).Select(path => Path.GetFileName(path)).ToList();
        if (stored.Count == 0 && IsModel(store, folder, names, files.FindAll(IsWeightFile)))
            return [ModelFolderReader.Read(store, folder, cancellation)];
        // One folder can hold the caches of several programs, and other models beside them.
        var weights = files.Where(IsWeightFile).Except(stored.SelectMany(model => model.Files, (_, f) => f.FullPath));
        return stored.Concat(weights.Select(file => ModelFolderReader.Read(store, file, cancellation))).Concat(folders
            .Where(subfolder => stored.Count == 0 || !IsPartOfCache(Path.GetFileName(subfolder)))
            .Where(subfolder => depth < MaxDepth && Path.GetFileName(subfolder)[0] != '.')
            .Where(subfolder => store.Tool != KnownToolCaches.ModelScope || Path.GetFileName(subfolder) != "datasets")
            .Where(subfolder => new DirectoryInfo(subfolder).LinkTarget is null)
            .SelectMany(subfolder => SearchFolder(store, subfolder, depth + 1, cancellation)));
    }

    /// <summary>Whether a folder with these entries and weight files is one model, including its subfolders.</summary>
    private static bool IsModel(ToolCacheFolder store, string folder, List<string> names, List<string> weights)
    {
        if (names.Contains("model_index.json") || ModelScopeHubCache.FindName(folder) is not null) return true;
        var isNamed = LmStudioFolders.FindName(store.LmStudioRoot, folder) is not null
            || (Path.GetFileName(folder).Split("--") is [{ Length: > 0 }, { Length: > 0 }]
                && !names.Contains("snapshots"));
        if (weights.Count > 0)
            return isNamed || names.Intersect(_modelMarkers, StringComparer.OrdinalIgnoreCase).Any()
                // A folder of shards is one model; any other loose weight file is a separate model.
                || !WeightShardFileInventory.FromPaths(weights).Present.IsEmpty
                || names.Exists(name => name.Contains(".onnx_data") || name.Contains(".onnx.data"))
                || ModelLocation.Detect(ModelLocation.Resolve(folder), folder).Name.Length > 0;

        // The weights may be in subfolders, or have an unusual format. A program's folder or a download folder can
        // contain other models too, so all weights must belong to the same commit.
        var isDownload = HubDownloadMetadata.ExistsIn(folder);
        var isSnapshot = Path.GetDirectoryName(Path.GetDirectoryName(folder)) is { } repository
            && HubCache.IsRepository(repository) && ModelName.IsCommit(Path.GetFileName(folder));
        var isMarked = isNamed || isSnapshot || ModelCardReader.Read(folder) is { Licences.IsEmpty: false };
        if (!isMarked && !isDownload && !names.Contains(".git")) return false;
        var below = FolderLister.ListTree(folder).FindAll(path =>
            (IsWeightFile(path) || ((isMarked || isDownload) && HasWeightFormat(path)))
            && ModelFileFilter.Default.GetSkipReason(path) is null);
        if (below.Count == 0 || (!isDownload && !names.Contains(".git"))) return below.Count > 0;
        var publisher = PublisherFiles.Read(folder);
        return below.Select(path => publisher.Find(path)?.Commit).Distinct().ToList() is [not null];
    }

    private static bool IsPartOfCache(string name) =>
        name == "blobs" || name.Split("--") is ["models" or "datasets" or "spaces", _, ..];

    private static IEnumerable<DiscoveredModel> ReadProgramStore(
        ToolCacheFolder store, string folder, CancellationToken cancellation)
    {
        var models = HubCache.ListRepositories(folder)
            .Where(repository => Path.GetDirectoryName(repository) == folder)
            .SelectMany(repository => HubCache.ListSnapshots(repository))
            .Select(snapshot => ModelFolderReader.Read(store, snapshot, cancellation));
        if (OllamaCacheReader.IsStore(folder)) models = models.Concat(OllamaCacheReader.Read(store, folder));
        return LlamaCppCacheReader.IsCache(folder) ? models.Concat(LlamaCppCacheReader.Read(store, folder)) : models;
    }

    private static bool HasWeightFormat(string path) =>
        ModelFileNames.IsWeightsName(path) || Path.GetFileName(path) is ".zarray" or "zarr.json" or "_METADATA";

    /// <summary>Whether a file name almost certainly denotes weights.</summary>
    private static bool IsWeightFile(string path)
    {
        var extension = Path.GetExtension(path).ToLowerInvariant();
        return _weightExtensions.Contains(extension)
            || (extension is ".bin" or ".h5" or ".msgpack" or ".npz"
                && Path.GetFileName(path).Contains("model", StringComparison.Ordinal))
            // A part of a split file.
            || ModelFileClassifier.Classify(path, []) is ModelFileKind.Gguf or ModelFileKind.Safetensors;
    }
}
