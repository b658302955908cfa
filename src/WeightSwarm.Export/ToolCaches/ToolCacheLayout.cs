using WeightSwarm.V1;

namespace WeightSwarm.Export.ToolCaches;

/// <summary>
/// The files to create in another tool's cache so that it finds a model by <c>Name</c>. Paths are relative to the cache
/// folder. The metadata files (<c>Texts</c>) are written once the model's files are in place.
/// </summary>
public sealed record ToolCacheLayout(
    ImmutableArray<ToolCacheFile> Files, ImmutableArray<ToolCacheMetadataFile> Texts, string Name)
{
    /// <summary>The paths of model files that belong with the exported ones, but are not exported.</summary>
    public ImmutableArray<string> LeftOut { get; init; } = [];

    /// <summary>
    /// The folders of a Hugging Face cache that each get <see cref="Files"/>, whose paths are then relative to them.
    /// </summary>
    public ImmutableArray<string> Repositories { get; init; } = [];

    /// <summary>The snapshots and references for each of <see cref="Repositories"/>; null for other tools.</summary>
    public HubDownloadInfo? Download { get; init; }
}

/// <summary>
/// A model file to place at <c>Path</c> in another tool's cache. <c>Link</c> is the path of a symbolic link to create
/// to it; empty for none.
/// </summary>
public sealed record ToolCacheFile(LocatedFileInfo Source, string Path, string Link = "")
{
    /// <summary>The path of an identical file in the cache, whose disk space can be shared; null if none.</summary>
    public string? Duplicate { get; init; }
}

/// <summary>A small file by which a tool, such as Ollama, finds a model in its cache.</summary>
/// <param name="Path">The path relative to the cache folder.</param>
/// <param name="Text">The contents.</param>
/// <param name="SignificantParts">An existing file is accepted if it contains all of these strings.</param>
/// <param name="IsRequired">Whether the export fails if a different file is already at that path.</param>
public sealed record ToolCacheMetadataFile(
    string Path, string Text, ImmutableArray<string> SignificantParts, bool IsRequired)
{
    /// <summary>A path that the tool reads instead of <see cref="Path"/> if it exists; null if there is none.</summary>
    public string? OverridingPath { get; init; }

    /// <summary>The model's name if this is an Ollama manifest; otherwise null.</summary>
    public string? OllamaName { get; init; }
}
