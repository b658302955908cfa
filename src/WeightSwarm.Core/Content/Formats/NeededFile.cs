namespace WeightSwarm.Core.Content.Formats;

/// <summary>A file without which another one is of no use.</summary>
/// <param name="Path">Relative to what names it.</param>
/// <param name="Bytes">How long it has to be at least; 0 where that is not known.</param>
public sealed record NeededFile(string Path, long Bytes);
