using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// A peer's fetch claim for which this node requests proof of progress, because it would be among the first to take
/// over. <c>TtlMs</c> is how long the claim counts as a replica in progress if it does not advance.
/// </summary>
internal sealed record FetchProgressCheck(ReplicaKey Claim, long TtlMs);
