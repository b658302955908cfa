using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// A download of a model slice by another node, whose progress this node asks it to prove. This node asks because it
/// would be among the first to take over if that download stalled.
/// </summary>
/// <param name="Claim">The claimant and the slice.</param>
/// <param name="TtlMs">How long the claim counts without progress.</param>
internal sealed record FetchProgressCheck(ReplicaKey Claim, long TtlMs);
