namespace WeightSwarm.Core.Content.Formats;

/// <summary>A file that another file requires.</summary>
/// <param name="Path">Path relative to the referring file.</param>
/// <param name="MinBytes">Minimum size; 0 if unknown.</param>
public sealed record RequiredFile(string Path, long MinBytes);
