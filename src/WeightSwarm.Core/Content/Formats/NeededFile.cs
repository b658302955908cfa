namespace WeightSwarm.Core.Content.Formats;

/// <summary>A file that another file requires.</summary>
/// <param name="Path">Path relative to the referring file.</param>
/// <param name="Bytes">Minimum size; 0 if unknown.</param>
public sealed record NeededFile(string Path, long Bytes);
