namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// A file that another model file refers to, such as external tensor data. The path is relative to the referring file,
/// and the minimum size is 0 if unknown.
/// </summary>
public sealed record ExternalFileReference(string Path, long MinBytes);
