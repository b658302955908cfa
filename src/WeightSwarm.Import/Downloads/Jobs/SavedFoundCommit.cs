using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>The copy that an older version saved with the torrent of an <c>add --anywhere</c>. Only read.</summary>
/// <param name="Repository">The name that was searched for.</param>
/// <param name="Manifest">The wanted files.</param>
/// <param name="Proof">The commit proof.</param>
/// <param name="Extent">Whether the files are the whole commit.</param>
/// <param name="Licence">The licence that the holder claims; empty if it is invalid.</param>
public sealed record SavedFoundCommit(
    string Repository, byte[] Manifest, byte[] Proof, ModelFileSetCompleteness Extent, string Licence);
