namespace WeightSwarm.Core.Content.Formats;

/// <summary>A file that another model file refers to, such as external tensor data, and its minimum size.</summary>
/// <param name="Path">Path relative to the referring file.</param>
/// <param name="MinBytes">Minimum size; 0 if unknown.</param>
public sealed record RequiredFile(string Path, long MinBytes);
