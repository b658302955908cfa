using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Two files that were compared and found identical.</summary>
/// <param name="Redundant">The file to replace with a hard link.</param>
/// <param name="Kept">The file to keep.</param>
/// <param name="KeptBefore">The kept file's metadata from before the comparison.</param>
internal sealed record DuplicateFilePair(DonatedFile Redundant, DonatedFile Kept, FileMetadata KeptBefore);
