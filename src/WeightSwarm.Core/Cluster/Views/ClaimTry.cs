using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// One node's attempts to fetch one slice, as observed by this node, which determine when its claim times out. Claiming
/// again or restarting the fetch does not reset the timeout. Only a new maximum of progress does, and it must be proven
/// once this node requires proof. Times are on the observer's monotonic clock, in milliseconds.
/// </summary>
/// <param name="BeganMs">When the current or most recent claim started.</param>
/// <param name="Best">The highest progress ever reported, in percent.</param>
/// <param name="BestAtMs">When that progress was first reported.</param>
/// <param name="SeenMs">When the claim was last updated.</param>
/// <param name="Open">Whether the claim is active.</param>
internal readonly record struct ClaimTry(long BeganMs, int Best, long BestAtMs, long SeenMs, bool Open)
{
    /// <summary>The parts of the slice that the claimant reports as downloaded.</summary>
    public PartMap Said { get; init; } = PartMap.Empty;

    /// <summary>The progress proven to this node; null while no proof is required.</summary>
    public ClaimProof? Proof { get; init; }

    /// <summary>Time of the last progress that this node accepts.</summary>
    public long BelievedAtMs => Proof?.BelievedAtMs ?? BestAtMs;

    /// <summary>The parts that are reported but not proven.</summary>
    public PartMap Unshown => Proof is { } proof ? Said.Without(proof.Shown) : Said;

    /// <summary>Whether the claim is active, is not disproved and has unproven progress to challenge.</summary>
    public bool IsToShow =>
        Open && Proof is { Failed: false } proof && BestAtMs > proof.BelievedAtMs && !Unshown.IsEmpty;

    /// <summary>Creates the attempt for a node's first claim.</summary>
    public static ClaimTry First(int percent, PartMap said, long nowMs) =>
        new(nowMs, percent, nowMs, nowMs, true) { Said = said };

    /// <summary>Applies a repeated or updated claim.</summary>
    public ClaimTry Claimed(int percent, PartMap said, long nowMs)
    {
        var here = this with { BeganMs = Open ? BeganMs : nowMs, SeenMs = nowMs, Open = true, Said = said };
        return percent > Best ? here with { Best = percent, BestAtMs = nowMs } : here;
    }

    /// <summary>Marks the claim as cancelled or expired.</summary>
    public ClaimTry Dropped(long nowMs) => this with { SeenMs = nowMs, Open = false };

    /// <summary>
    /// Starts requiring proof. The first is due within half the timeout, or the remaining time if that is less.
    /// </summary>
    public ClaimTry Doubted(long ttlMs, long nowMs) => Proof is not null ? this
        : this with { Proof = new ClaimProof(Math.Min(BestAtMs, nowMs - ttlMs / 2), PartMap.Empty, false) };

    /// <summary>Records a proven leaf of these parts, which confirms the progress reported by that time.</summary>
    public ClaimTry Shows(PartMap parts, long saidAtMs) => Proof is not { } proof ? this : this with
    {
        Proof = proof with
        {
            BelievedAtMs = Math.Max(proof.BelievedAtMs, saidAtMs),
            Shown = proof.Shown.And(parts),
        },
    };

    /// <summary>Marks the claim as disproved.</summary>
    public ClaimTry Fails() => Proof is { } proof ? this with { Proof = proof with { Failed = true } } : this;
}

/// <summary>The progress that a claimant has proven to this node for one fetch.</summary>
/// <param name="BelievedAtMs">When the latest proven progress was reported.</param>
/// <param name="Shown">The parts for which a leaf was proven.</param>
/// <param name="Failed">Whether the claim was disproved.</param>
internal sealed record ClaimProof(long BelievedAtMs, PartMap Shown, bool Failed);
