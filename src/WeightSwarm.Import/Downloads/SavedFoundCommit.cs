using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Import.Downloads;

/// <summary>A copy from <c>add --anywhere</c>, saved with its download.</summary>
/// <param name="Repository">The name that was searched for.</param>
/// <param name="Holder">The ADDRESS:PORT that has the files that are not in the torrent.</param>
/// <param name="Manifest">The commit's files.</param>
/// <param name="Proof">The commit proof.</param>
/// <param name="Attached">The paths of the commit's files that the torrent lacks, or has in another version.</param>
/// <param name="Extent">Whether the files are the whole commit.</param>
/// <param name="Licence">The licence that the holder claims; empty if it is invalid.</param>
public sealed record SavedFoundCommit(
    string Repository, string Holder, byte[] Manifest, byte[] Proof, ImmutableArray<string> Attached,
    ModelFileSetCompleteness Extent, string Licence);
