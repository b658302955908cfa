using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Two files that were read, and have the same bytes.</summary>
/// <param name="Spare">Becomes another name of the other.</param>
/// <param name="Kept">Stays.</param>
/// <param name="KeptWas">That one before it was read.</param>
internal sealed record Duplicate(DonatedFile Spare, DonatedFile Kept, FileFacts KeptWas);
