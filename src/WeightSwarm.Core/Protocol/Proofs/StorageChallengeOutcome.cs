namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>The outcome of challenging a node to prove that it stores a model slice.</summary>
public enum StorageChallengeOutcome
{
    /// <summary>The peer confirmed that it stores the slice, and sent the blocks with valid Merkle proofs.</summary>
    Proven,
    /// <summary>The peer answered with wrong bytes.</summary>
    Failed,
    /// <summary>The peer does not have the model slice, or has it only in its trash.</summary>
    NotHeld,
    /// <summary>The answer was inconclusive: the peer is busy or lacks the metadata.</summary>
    Unknown,
    /// <summary>The challenge timed out.</summary>
    Offline,
}
