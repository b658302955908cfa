using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// Tracks one fetch claim (a node's announcement that it is downloading a slice), which times out if it makes no
/// progress. Only exceeding the best progress so far resets the timeout; restarting or claiming again does not. Once
/// this node requires Merkle proofs, only proven progress counts. Times are this node's monotonic milliseconds.
/// </summary>
/// <param name="StartedMs">When the current or most recent claim started.</param>
/// <param name="Best">The highest progress ever reported, in percent.</param>
/// <param name="BestAtMs">When that progress was first reported.</param>
/// <param name="SeenMs">When the claim was last updated.</param>
/// <param name="Open">Whether the claim is active.</param>
internal readonly record struct FetchClaimProgress(long StartedMs, int Best, long BestAtMs, long SeenMs, bool Open)
{
    /// <summary>The parts of the model slice that the fetching node says it has downloaded.</summary>
    public SliceProgressMap Reported { get; init; } = SliceProgressMap.Empty;

    /// <summary>How much of the download the fetching node has proven; null while no proof is required.</summary>
    public ProvenDownloadProgress? Proof { get; init; }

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

    public static FetchClaimProgress Create(int percent, SliceProgressMap reported, long nowMs) =>
        new(nowMs, percent, nowMs, nowMs, true) { Reported = reported };

    public FetchClaimProgress WithClaim(int percent, SliceProgressMap reported, long nowMs)
    {
        var updated = this with
        {
            StartedMs = Open ? StartedMs : nowMs,
            SeenMs = nowMs,
            Open = true,
            Reported = reported,
        };
        return percent > Best ? updated with { Best = percent, BestAtMs = nowMs } : updated;
    }

    /// <summary>Marks the fetch as ended, because its announcement was cancelled or has expired.</summary>
    public FetchClaimProgress AsEnded(long nowMs) => this with { SeenMs = nowMs, Open = false };

    /// <summary>
    /// Requires Merkle proofs for further download progress, and leaves at most half of <paramref name="ttlMs"/> for
    /// it.
    /// </summary>
    public FetchClaimProgress AsSuspect(long ttlMs, long nowMs) => Proof is not null ? this
        : this with
        {
            Proof = new ProvenDownloadProgress(Math.Min(BestAtMs, nowMs - ttlMs / 2), SliceProgressMap.Empty, false),
        };

    /// <summary>Marks parts of the slice, reported at <paramref name="reportedAtMs"/>, as proven.</summary>
    public FetchClaimProgress WithProof(SliceProgressMap parts, long reportedAtMs) =>
        Proof is not { } proof ? this : this with
        {
            Proof = proof with
            {
                AcceptedAtMs = Math.Max(proof.AcceptedAtMs, reportedAtMs),
                Proven = proof.Proven.Union(parts),
            },
        };

    public FetchClaimProgress AsDisproved() =>
        Proof is { } proof ? this with { Proof = proof with { Failed = true } } : this;
}

/// <summary>
/// The parts of a slice that a fetching node has backed with Merkle proofs. <c>AcceptedAtMs</c> is the time of its
/// latest proven progress report, and <c>Failed</c> means that one of its proofs was wrong.
/// </summary>
internal sealed record ProvenDownloadProgress(long AcceptedAtMs, SliceProgressMap Proven, bool Failed);
