namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>How a challenge to a holder ended.</summary>
public enum ReceiptOutcome
{
    /// <summary>It showed the leaves that were drawn, and says that it holds the slice.</summary>
    Proven,
    /// <summary>It answered with bytes that are not the model's.</summary>
    Failed,
    /// <summary>It says that it does not hold the slice, or has it in its trash.</summary>
    NotHeld,
    /// <summary>It answered, but neither with a proof nor against having it: busy, or without the metadata.</summary>
    Unknown,
    /// <summary>No answer came in time.</summary>
    Offline,
}
