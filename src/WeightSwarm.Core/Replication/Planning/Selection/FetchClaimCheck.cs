using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Another node's announced slice fetch. This node requests proof of its progress, because it would be among the first
/// to take over the fetch.
/// </summary>
/// <param name="Claim">The claimant and the slice.</param>
/// <param name="TtlMs">How long the claim counts without progress.</param>
public sealed record FetchClaimCheck(CopyKey Claim, long TtlMs);
