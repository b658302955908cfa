using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Verifies that peers have really downloaded what their fetch claims report, by requesting one block (Merkle leaf) of
/// the data downloaded since the last correct answer. A challenge is due halfway through the claim's lifetime, and
/// challenges are at least a quarter of that lifetime apart. <para>A correct answer extends the claim, as reported
/// progress does on nodes that ask for no proof. A missing answer has no effect. After one wrong answer, or two denials
/// of having the data, this node ignores the claim. Results are not gossiped.</para>
/// </summary>
internal sealed class DownloadProofChallenger(
    CoreOutbox outbox, SwarmViewBuilder views, ReadOnlyMemory<byte> secret)
{
    private const int MaxConcurrent = 16, MaxPerClaimant = 4, MaxDoublings = 10, ProofBytes = 17_400,
        BytesPerSecond = 50_000;

    private readonly SortedDictionary<ReplicaKey, OpenChallenge> _open = [];
    private readonly SortedDictionary<NodeId, ChallengedPeer> _claimants = [];
    private readonly SortedDictionary<ReplicaKey, ChallengeBackoff> _next = [];
    private ImmutableArray<PeerDownloadToVerify> _checks = [];

    /// <param name="AskedMs">Time of the last challenge.</param>
    /// <param name="Open">Number of unanswered challenges.</param>
    /// <param name="Responsive">Whether the last challenge was answered with the correct leaf.</param>
    private readonly record struct ChallengedPeer(long AskedMs, int Open, bool Responsive);

    private sealed record OpenChallenge(Nonce Nonce, SliceProgressMap Parts, long ReportedAtMs, long NotBeforeMs);

    /// <param name="NotBeforeMs">Earliest time of the next challenge.</param>
    /// <param name="Tries">Number of unsuccessful challenges.</param>
    /// <param name="Denials">Number of times the claimant denied having data that its claim reports.</param>
    private readonly record struct ChallengeBackoff(long NotBeforeMs, int Tries, int Denials);

    /// <summary>Number of challenges since startup, and how many got the correct Merkle leaf in reply.</summary>
    public (long Challenges, long Shown) Count { get; private set; }

    /// <summary>Replaces the list of peers' downloads whose progress must be verified.</summary>
    public void SetClaimsToCheck(ImmutableArray<PeerDownloadToVerify> checks, Instant now)
    {
        _checks = checks;
        if (checks.IsEmpty && _next.Count == 0) return;
        foreach (var check in checks) views.RequireProof(check.Claim, check.TtlMs, now);
        foreach (var claim in _next.Keys.Except(checks.Select(d => d.Claim)).ToList()) _next.Remove(claim);
        foreach (var (claimant, _) in _claimants.Where(c => c.Value.Open == 0)
            .ExceptBy(checks.Select(d => d.Claim.Holder), c => c.Key).ToList())
            _claimants.Remove(claimant);
    }

    /// <summary>Time (monotonic) of the next challenge.</summary>
    public long NextDueMs => _open.Count >= MaxConcurrent ? long.MaxValue
        : _checks.Select(GetDueMs).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>Issues the challenges that are due, starting with the least recently challenged nodes.</summary>
    public void Update(TimingProfile timings, Instant now)
    {
        if (_checks.IsEmpty || NextDueMs > now.MonotonicMs) return;
        foreach (var check in _checks.OrderBy(d => _claimants.GetValueOrDefault(d.Claim.Holder).AskedMs)
            .ThenBy(GetDueMs).ToList())
            if (_open.Count < MaxConcurrent && GetDueMs(check) <= now.MonotonicMs)
                Challenge(check, timings, now);
    }

    public void OnChallengeEnded(CoreInput.DownloadProofChallengeEnded ended, TimingProfile timings, Instant now)
    {
        if (!_open.TryGetValue(ended.Claim, out var open) || open.Nonce != ended.Nonce) return;
        _open.Remove(ended.Claim);
        var claimant = _claimants[ended.Claim.Holder];
        _claimants[ended.Claim.Holder] = claimant with
        {
            Open = claimant.Open - 1,
            Responsive = ended.Outcome == StorageChallengeOutcome.Proven,
        };
        if (ended.Outcome == StorageChallengeOutcome.Proven)
        {
            Count = (Count.Challenges, Count.Shown + 1);
            _next[ended.Claim] = new ChallengeBackoff(open.NotBeforeMs, 0, 0);
            views.OnProven(ended.Claim, open.Parts, open.ReportedAtMs, now);
        }
        else if (views.FindAttempt(ended.Claim) is { Open: true }) OnUnproven(ended, timings, now);
    }

    /// <summary>
    /// Schedules another challenge after a node did not prove its download progress, with exponential backoff from one
    /// minute. One denial of having the data is tolerated, because the node may have just cancelled its download.
    /// </summary>
    private void OnUnproven(CoreInput.DownloadProofChallengeEnded ended, TimingProfile timings, Instant now)
    {
        var (_, tries, denials) = _next.GetValueOrDefault(ended.Claim);
        if (ended.Outcome == StorageChallengeOutcome.NotHeld) denials++;
        var gapMs = Backoff.Compute(timings.PlanMs, tries, timings.PlanMs << MaxDoublings);
        _next[ended.Claim] = new ChallengeBackoff(now.MonotonicMs + gapMs, tries + 1, denials);
        if (ended.Outcome == StorageChallengeOutcome.Failed || denials > 1) views.OnDisproved(ended.Claim);
        else views.OnUnproven(ended.Claim);
    }

    /// <summary>Whether a node has its maximum of unanswered challenges (just one if it is unresponsive).</summary>
    private static bool IsBusy(ChallengedPeer peer) => peer.Open >= (peer.Responsive ? MaxPerClaimant : 1);

    private long GetDueMs(PeerDownloadToVerify check)
    {
        var claim = check.Claim;
        if (_open.ContainsKey(claim) || IsBusy(_claimants.GetValueOrDefault(claim.Holder)) ||
            views.FindAttempt(claim) is not { NeedsProof: true } attempt) return long.MaxValue;
        return Math.Max(attempt.AcceptedAtMs + check.TtlMs / 2, _next.GetValueOrDefault(claim).NotBeforeMs);
    }

    private void Challenge(PeerDownloadToVerify check, TimingProfile timings, Instant now)
    {
        var claim = check.Claim;
        var attempt = views.FindAttempt(claim)!.Value;
        // The sequence number cannot collide with that of an audit or a release.
        var nonce = Nonce.Derive(secret.Span, long.MaxValue - now.UnixMs, claim.Model, claim.Slice, claim.Holder);
        _open.Add(
            claim, new OpenChallenge(nonce, attempt.Unproven, attempt.BestAtMs, now.MonotonicMs + check.TtlMs / 4));
        var claimant = _claimants.GetValueOrDefault(claim.Holder);
        _claimants[claim.Holder] = claimant with { AskedMs = now.MonotonicMs, Open = claimant.Open + 1 };
        Count = (Count.Challenges + 1, Count.Shown);
        outbox.Add(new CoreOutput.DownloadProofChallengeRequest(
            claim, nonce, attempt.Unproven, timings.AuditTimeoutMs + 1000L * ProofBytes / BytesPerSecond));
    }
}
