using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// One node's attempts to fetch one slice, as observed by this node, which determine when its claim times out. Claiming
/// again or restarting the fetch does not reset the timeout. Only a new maximum of progress does, and it must be proven
/// once this node requires proof. Times are on the observer's monotonic clock, in milliseconds.
/// </summary>
/// <param name="StartedMs">When the current or most recent claim started.</param>
/// <param name="Best">The highest progress ever reported, in percent.</param>
/// <param name="BestAtMs">When that progress was first reported.</param>
/// <param name="SeenMs">When the claim was last updated.</param>
/// <param name="Open">Whether the claim is active.</param>
internal readonly record struct FetchClaimAttempt(long StartedMs, int Best, long BestAtMs, long SeenMs, bool Open)
{
    /// <summary>The parts of the slice that the claimant reports as downloaded.</summary>
    public SliceProgressMap Reported { get; init; } = SliceProgressMap.Empty;

    /// <summary>The progress proven to this node; null while no proof is required.</summary>
    public ProvenFetchProgress? Proof { get; init; }

    /// <summary>Time of the claimant's last fetch progress that this node accepts as real.</summary>
    public long AcceptedAtMs => Proof?.AcceptedAtMs ?? BestAtMs;

    /// <summary>The portions of the slice that the claimant reports as downloaded but has not proven.</summary>
    public SliceProgressMap Unproven => Proof is { } proof ? Reported.Except(proof.Proven) : Reported;

    /// <summary>Whether the claim is active, is not disproved and reports progress that is still unproven.</summary>
    public bool NeedsProof =>
        Open && Proof is { Failed: false } proof && BestAtMs > proof.AcceptedAtMs && !Unproven.IsEmpty;

    public static FetchClaimAttempt Create(int percent, SliceProgressMap reported, long nowMs) =>
        new(nowMs, percent, nowMs, nowMs, true) { Reported = reported };

    public FetchClaimAttempt WithClaim(int percent, SliceProgressMap reported, long nowMs)
    {
        var updated = this with
        {
            StartedMs = Open
            ? StartedMs : nowMs,
            SeenMs = nowMs,
            Open = true,
            Reported = reported
        };
        return percent > Best ? updated with { Best = percent, BestAtMs = nowMs } : updated;
    }

    /// <summary>Marks the fetch claim as cancelled or expired.</summary>
    public FetchClaimAttempt AsEnded(long nowMs) => this with { SeenMs = nowMs, Open = false };

    /// <summary>
    /// Starts requiring the claimant to prove its fetch progress. The first proof is due within half the claim timeout,
    /// or the remaining time if that is less.
    /// </summary>
    public FetchClaimAttempt AsSuspect(long ttlMs, long nowMs) => Proof is not null ? this
        : this with
        {
            Proof =
            new ProvenFetchProgress(Math.Min(BestAtMs, nowMs - ttlMs / 2), SliceProgressMap.Empty, false)
        };

    /// <summary>
    /// Records a valid Merkle proof for one block of the given portions of the slice, which confirms the fetch progress
    /// reported by that time.
    /// </summary>
    public FetchClaimAttempt WithProof(SliceProgressMap parts, long reportedAtMs) =>
        Proof is not { } proof ? this : this with
        {
            Proof = proof with
            {
                AcceptedAtMs = Math.Max(proof.AcceptedAtMs, reportedAtMs),
                Proven = proof.Proven.Union(parts),
            },
        };

    public FetchClaimAttempt AsDisproved() =>
        Proof is { } proof ? this with { Proof = proof with { Failed = true } } : this;
}

/// <summary>
/// The progress that a claimant has proven to this node for one fetch: the portions for which a Merkle leaf was proven,
/// when the latest of them was reported, and whether the claim was disproved.
/// </summary>
internal sealed record ProvenFetchProgress(long AcceptedAtMs, SliceProgressMap Proven, bool Failed);
