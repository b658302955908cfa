using WeightSwarm.V1;

namespace WeightSwarm.Node.Export.ToolCaches;

/// <summary>
/// The files to create in another tool's cache so that it finds a model by <c>Name</c>. Paths are relative to the cache
/// folder. The metadata files (<c>Texts</c>) are written once the model's files are in place.
/// </summary>
public sealed record ToolCacheLayout(
    ImmutableArray<ToolCacheFile> Files, ImmutableArray<ToolCacheMetadataFile> Texts, string Name);

/// <summary>
/// A model file to place at <c>Path</c> in another tool's cache. <c>Link</c> is the path of a symbolic link to create
/// to it; empty for none.
/// </summary>
public sealed record ToolCacheFile(LocatedFileInfo Source, string Path, string Link = "");

/// <summary>A small metadata file that the tool reads to find the model's files.</summary>
/// <param name="Path">The destination.</param>
/// <param name="Text">The contents.</param>
/// <param name="SignificantParts">An existing file that contains all of these is equivalent.</param>
/// <param name="IsRequired">Whether the tool needs it to find the model.</param>
public sealed record ToolCacheMetadataFile(
    string Path, string Text, ImmutableArray<string> SignificantParts, bool IsRequired);
