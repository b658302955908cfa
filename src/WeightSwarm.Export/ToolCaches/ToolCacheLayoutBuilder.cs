using WeightSwarm.V1;

namespace WeightSwarm.Export.ToolCaches;

/// <summary>Builds LM Studio's folder layout, which <c>adopt</c> also reads, and classifies located files.</summary>
public static class ToolCacheLayoutBuilder
{
    private const string Gguf = ".gguf";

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

    /// <summary>Whether this node has all of a file.</summary>
    public static bool IsLocal(LocatedFileInfo file) =>
        file.Bytes == 0 || file.Place.Length > 0 || file.Parts.Count > 0;

    /// <summary>Whether a file is in GGUF format, which llama.cpp and the tools built on it load.</summary>
    public static bool IsGguf(LocatedFileInfo file) => file.Path.EndsWith(Gguf, StringComparison.OrdinalIgnoreCase);

    private static string GetFileName(LocatedFileInfo file) => file.Path.Split('/')[^1];
}
