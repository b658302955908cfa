using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// Tracks another node's announced download of a model slice, to decide when to stop waiting for it. The timeout resets
/// only when that node exceeds its best progress so far, not when it restarts or announces again. Once this node
/// demands Merkle proofs of the downloaded data, only proven progress counts. Times are this node's monotonic
/// milliseconds.
/// </summary>
/// <param name="StartedMs">When the current or most recent claim started.</param>
/// <param name="Best">The highest progress ever reported, in percent.</param>
/// <param name="BestAtMs">When that progress was first reported.</param>
/// <param name="SeenMs">When the claim was last updated.</param>
/// <param name="Open">Whether the claim is active.</param>
internal readonly record struct AnnouncedFetchAttempt(long StartedMs, int Best, long BestAtMs, long SeenMs, bool Open)
{
    /// <summary>The parts of the model slice that the fetching node says it has downloaded.</summary>
    public SliceProgressMap Reported { get; init; } = SliceProgressMap.Empty;

    /// <summary>The progress proven to this node; null while no proof is required.</summary>
    public ProvenFetchProgress? Proof { get; init; }

    /// <summary>When the fetching node last made progress that this node accepts as real.</summary>
    public long AcceptedAtMs => Proof?.AcceptedAtMs ?? BestAtMs;

    /// <summary>The parts of the model slice that the fetching node reports having but has not proven.</summary>
    public SliceProgressMap Unproven => Proof is { } proof ? Reported.Except(proof.Proven) : Reported;

    /// <summary>
    /// Whether the fetching node should be challenged to prove newly reported download progress. False if it need not
    /// prove its progress, has failed a challenge, or has stopped fetching.
    /// </summary>
    public bool NeedsProof =>
        Open && Proof is { Failed: false } proof && BestAtMs > proof.AcceptedAtMs && !Unproven.IsEmpty;

    public static AnnouncedFetchAttempt Create(int percent, SliceProgressMap reported, long nowMs) =>
        new(nowMs, percent, nowMs, nowMs, true) { Reported = reported };

    public AnnouncedFetchAttempt WithClaim(int percent, SliceProgressMap reported, long nowMs)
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

    /// <summary>Marks the fetch announcement as cancelled or expired.</summary>
    public AnnouncedFetchAttempt AsEnded(long nowMs) => this with { SeenMs = nowMs, Open = false };

    /// <summary>
    /// Starts requiring the fetching node to prove that it has the data it reports. The time left until its announced
    /// fetch times out is cut to at most half of <paramref name="ttlMs"/>.
    /// </summary>
    public AnnouncedFetchAttempt AsSuspect(long ttlMs, long nowMs) => Proof is not null ? this
        : this with
        {
            Proof =
            new ProvenFetchProgress(Math.Min(BestAtMs, nowMs - ttlMs / 2), SliceProgressMap.Empty, false)
        };

    /// <summary>
    /// Records that the fetching node proved it has a sampled block from these parts of the model slice. This confirms
    /// the progress that it had reported by <paramref name="reportedAtMs"/>.
    /// </summary>
    public AnnouncedFetchAttempt WithProof(SliceProgressMap parts, long reportedAtMs) =>
        Proof is not { } proof ? this : this with
        {
            Proof = proof with
            {
                AcceptedAtMs = Math.Max(proof.AcceptedAtMs, reportedAtMs),
                Proven = proof.Proven.Union(parts),
            },
        };

    public AnnouncedFetchAttempt AsDisproved() =>
        Proof is { } proof ? this with { Proof = proof with { Failed = true } } : this;
}

/// <summary>
/// The download progress that a fetching node has proven to this node: the parts for which it supplied a Merkle proof,
/// when it reported the latest of them, and whether it failed a proof.
/// </summary>
internal sealed record ProvenFetchProgress(long AcceptedAtMs, SliceProgressMap Proven, bool Failed);
