using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Another node's announced fetch of a model slice. This node requests proof of the fetch's progress, because this node
/// would be among the first to take it over.
/// </summary>
/// <param name="Claim">The claimant and the slice.</param>
/// <param name="TtlMs">How long the claim counts without progress.</param>
public sealed record FetchProgressCheck(ReplicaKey Claim, long TtlMs);
