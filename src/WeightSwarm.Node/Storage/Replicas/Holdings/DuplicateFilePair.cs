using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Two files found to be identical, with the kept file's metadata from before the comparison. The redundant file is to
/// be replaced with a hard link.
/// </summary>
internal sealed record DuplicateFilePair(
    DeduplicationCandidateFile Redundant, DeduplicationCandidateFile Kept, FileMetadata KeptBefore);
