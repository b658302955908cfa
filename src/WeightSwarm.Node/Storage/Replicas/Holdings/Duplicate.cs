using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Two files that were compared and found identical.</summary>
/// <param name="Spare">The file to replace with a hard link.</param>
/// <param name="Kept">The file to keep.</param>
/// <param name="KeptWas">The kept file's metadata from before the comparison.</param>
internal sealed record Duplicate(DonatedFile Spare, DonatedFile Kept, FileFacts KeptWas);
