using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// A claim that must prove its progress, because this node would be among the first to act without it.
/// </summary>
/// <param name="Claim">The claimant and the slice.</param>
/// <param name="TtlMs">How long the claim counts without progress.</param>
public sealed record ClaimCheck(CopyKey Claim, long TtlMs);
