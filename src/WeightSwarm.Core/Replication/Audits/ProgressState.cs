using System.Collections.Immutable;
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
/// Challenges claimants to prove their reported progress with one leaf of the data added since their last proof. A
/// challenge is due after half of the claim's lifetime, and at most once per quarter. A correct leaf extends the claim
/// as much as the report alone does on nodes that do not challenge. A missing answer has no effect. After a wrong
/// answer or two denials, this node stops counting the claim. Results are not gossiped.
/// </summary>
internal sealed class ProgressState(Outbox outbox, SwarmViewBuilder views, ReadOnlyMemory<byte> secret)
{
    private const int MaxAtOnce = 16, MaxOfOne = 4, MaxDoublings = 10, ProofBytes = 17_400, BytesPerSecond = 50_000;

    private readonly SortedDictionary<CopyKey, Asked> _asked = [];
    private readonly SortedDictionary<NodeId, Claimant> _claimants = [];
    private readonly SortedDictionary<CopyKey, Next> _next = [];
    private ImmutableArray<ClaimDoubt> _doubts = [];

    /// <param name="AskedMs">Time of the last challenge.</param>
    /// <param name="Open">Number of unanswered challenges.</param>
    /// <param name="Shows">Whether the last challenge was answered with the correct leaf.</param>
    private readonly record struct Claimant(long AskedMs, int Open, bool Shows);

    private sealed record Asked(Nonce Nonce, PartMap Parts, long SaidAtMs, long AgainMs);

    /// <param name="AgainMs">Earliest time of the next challenge.</param>
    /// <param name="Tries">Number of unsuccessful challenges.</param>
    /// <param name="Denials">Number of times the claimant denied having data that its claim reports.</param>
    private readonly record struct Next(long AgainMs, int Tries, int Denials);

    /// <summary>Number of challenges since startup, and how many were answered with the correct leaf.</summary>
    public (long Challenges, long Shown) Count { get; private set; }

    /// <summary>Replaces the set of claims that must prove their progress.</summary>
    public void Doubt(ImmutableArray<ClaimDoubt> doubts, Instant now)
    {
        _doubts = doubts;
        if (doubts.IsEmpty && _next.Count == 0) return;
        foreach (var doubt in doubts) views.Doubt(doubt.Claim, doubt.TtlMs, now);
        foreach (var claim in _next.Keys.Except(doubts.Select(d => d.Claim)).ToList()) _next.Remove(claim);
        foreach (var (claimant, _) in _claimants.Where(c => c.Value.Open == 0)
            .ExceptBy(doubts.Select(d => d.Claim.Holder), c => c.Key).ToList())
            _claimants.Remove(claimant);
    }

    /// <summary>Time (monotonic) of the next challenge.</summary>
    public long NextDueMs => _asked.Count >= MaxAtOnce ? long.MaxValue
        : _doubts.Select(DueMs).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>Issues the challenges that are due, least recently challenged claimants first.</summary>
    public void Update(Pace pace, Instant now)
    {
        if (_doubts.IsEmpty || NextDueMs > now.MonotonicMs) return;
        foreach (var doubt in _doubts.OrderBy(d => _claimants.GetValueOrDefault(d.Claim.Holder).AskedMs)
            .ThenBy(DueMs).ToList())
            if (_asked.Count < MaxAtOnce && DueMs(doubt) <= now.MonotonicMs)
                Ask(doubt, pace, now);
    }

    /// <summary>Handles the end of a challenge.</summary>
    public void Ended(CoreInput.ProgressEnded ended, Pace pace, Instant now)
    {
        if (!_asked.TryGetValue(ended.Claim, out var asked) || asked.Nonce != ended.Nonce) return;
        _asked.Remove(ended.Claim);
        var claimant = _claimants[ended.Claim.Holder];
        _claimants[ended.Claim.Holder] = claimant with
        {
            Open = claimant.Open - 1,
            Shows = ended.Outcome == ReceiptOutcome.Proven,
        };
        if (ended.Outcome == ReceiptOutcome.Proven)
        {
            Count = (Count.Challenges, Count.Shown + 1);
            _next[ended.Claim] = new Next(asked.AgainMs, 0, 0);
            views.Shown(ended.Claim, asked.Parts, asked.SaidAtMs, now);
        }
        else if (views.TryOf(ended.Claim) is { Open: true }) NotShown(ended, pace, now);
    }

    /// <summary>
    /// Schedules a retry with exponential backoff, starting at one minute. A single denial is tolerated, because the
    /// claimant may have withdrawn its claim during the challenge.
    /// </summary>
    private void NotShown(CoreInput.ProgressEnded ended, Pace pace, Instant now)
    {
        var (_, tries, denials) = _next.GetValueOrDefault(ended.Claim);
        if (ended.Outcome == ReceiptOutcome.NotHeld) denials++;
        var gapMs = pace.PlanMs << Math.Min(tries, MaxDoublings);
        _next[ended.Claim] = new Next(now.MonotonicMs + gapMs, tries + 1, denials);
        if (ended.Outcome == ReceiptOutcome.Failed || denials > 1) views.Disproved(ended.Claim);
        else views.NotShown(ended.Claim);
    }

    /// <summary>A responsive claimant may have several open challenges; an unresponsive one only one.</summary>
    private static bool IsBusy(Claimant claimant) => claimant.Open >= (claimant.Shows ? MaxOfOne : 1);

    private long DueMs(ClaimDoubt doubt)
    {
        var claim = doubt.Claim;
        if (_asked.ContainsKey(claim) || IsBusy(_claimants.GetValueOrDefault(claim.Holder)) ||
            views.TryOf(claim) is not { IsToShow: true } once) return long.MaxValue;
        return Math.Max(once.BelievedAtMs + doubt.TtlMs / 2, _next.GetValueOrDefault(claim).AgainMs);
    }

    private void Ask(ClaimDoubt doubt, Pace pace, Instant now)
    {
        var claim = doubt.Claim;
        var once = views.TryOf(claim)!.Value;
        // The sequence number cannot collide with that of an audit, a release or a timed challenge.
        var nonce = Nonce.Derive(secret.Span, long.MaxValue - now.UnixMs, claim.Model, claim.Slice, claim.Holder);
        _asked.Add(claim, new Asked(nonce, once.Unshown, once.BestAtMs, now.MonotonicMs + doubt.TtlMs / 4));
        var claimant = _claimants.GetValueOrDefault(claim.Holder);
        _claimants[claim.Holder] = claimant with { AskedMs = now.MonotonicMs, Open = claimant.Open + 1 };
        Count = (Count.Challenges + 1, Count.Shown);
        outbox.Add(new CoreOutput.AskProgress(
            claim, nonce, once.Unshown, pace.AuditPatienceMs + 1000L * ProofBytes / BytesPerSecond));
    }
}
