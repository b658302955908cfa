using WeightSwarm.Import.Add;
using WeightSwarm.V1;
using GitRef = WeightSwarm.Core.Content.Models.GitRef;

namespace WeightSwarm.Export.ToolCaches;

/// <summary>
/// Builds the folder layouts that Hugging Face clients and LM Studio expect in their model caches. The <c>adopt</c>
/// command reads the same layouts.
/// </summary>
public static class ToolCacheLayoutBuilder
{
    private const string Gguf = ".gguf";

    /// <summary>Builds the layout of the cache that Hugging Face clients share, for the selected files.</summary>
    public static ToolCacheLayout CreateForHubCache(LocateReply model, IEnumerable<LocatedFileInfo> files)
    {
        var hubName = DatasetName.ToRepository(model.Model.Name, model.Model.Source);
        var repository = HuggingFaceCache.GetRepositoryName(hubName);
        return new ToolCacheLayout(
            [
                .. files.Select(file => new ToolCacheFile(
                    file, $"{repository}/{HuggingFaceCache.GetBlobPath(file.Blob)}",
                    $"{repository}/{HuggingFaceCache.GetSnapshotPath(model.Commit, file.Path)}")),
            ],
            [
                .. (model.Newest ? model.Refs.Prepend(GitRef.Main) : model.Refs).Select(name =>
                    new ToolCacheMetadataFile(
                        $"{repository}/refs/{name}", model.Commit, [model.Commit], IsRequired: false)),
            ],
            DatasetName.GetId(hubName));
    }

    /// <summary>Builds LM Studio's layout, with one folder per model, for the selected files.</summary>
    public static ToolCacheLayout CreateForLmStudio(LocateReply model, IEnumerable<LocatedFileInfo> files)
    {
        var all = files.ToImmutableArray();
        // LM Studio does not search subfolders, but other weight formats need their paths preserved.
        var isFlat = all.All(IsGguf) && all.DistinctBy(GetFileName).Count() == all.Length;
        return new ToolCacheLayout(
            [.. all.Select(
                file => new ToolCacheFile(file, $"{model.Model.Name}/{(isFlat ? GetFileName(file) : file.Path)}"))],
            [], model.Model.Name);
    }

    /// <summary>Whether a file is in GGUF format, which llama.cpp and the tools built on it load.</summary>
    public static bool IsGguf(LocatedFileInfo file) => file.Path.EndsWith(Gguf, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the files whose paths match any glob, with the same syntax as <c>restore</c>.</summary>
    public static IEnumerable<LocatedFileInfo> FilterByGlobs(
        IEnumerable<LocatedFileInfo> files, IEnumerable<string> globs)
    {
        // An empty or overlong pattern cannot match any file.
        var patterns = globs.Where(glob => glob.Length is > 0 and <= ModelPath.MaxPathBytes)
            .Select(glob => new FileGlob(glob)).ToList();
        return files.Where(file => patterns.Exists(pattern => pattern.Matches(file.Path)));
    }

    private static string GetFileName(LocatedFileInfo file) => file.Path.Split('/')[^1];
}
