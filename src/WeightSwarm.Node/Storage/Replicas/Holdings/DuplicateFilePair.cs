using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Two identical files, of which <c>Redundant</c> is to be replaced with a hard link to <c>Kept</c>. <c>KeptBefore</c>
/// is the kept file's metadata from before they were compared.
/// </summary>
internal sealed record DuplicateFilePair(
    DeduplicationCandidateFile Redundant, DeduplicationCandidateFile Kept, FileMetadata KeptBefore);
