using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>
/// Finds records that broadcast missed by reconciling periodically with each neighbour and with a uniformly random
/// node. The latter also repairs a partitioned overlay. Covers the main scope only; buckets are reconciled separately.
/// </summary>
internal sealed class AntiEntropy(RecordSet records, Sessions sessions, Comparisons comparisons)
{
    /// <summary>The scopes for all records and for global records.</summary>
    public const uint AllScope = 0, GlobalScope = 1;

    private long _visitedMs = long.MinValue;

    // The peer that this node is catching up from, or may be, and when it last sent old records.
    private SessionId _filler;
    private long _filledMs = long.MinValue;
    private bool _fills;

    /// <summary>The scope reconciled with every peer: all records, or the global ones in sharded mode.</summary>
    public uint MainScope => records.IsParted ? GlobalScope : AllScope;

    /// <summary>Monotonic time of the next reconciliation with a random node.</summary>
    public long VisitDueMs => Timing.After(_visitedMs, Pace.ReconcileFarMs);

    private Pace Pace => records.Pace;

    /// <summary>Records that a reconciliation with a random node has started.</summary>
    public void Visited(Instant now) => _visitedMs = now.MonotonicMs;

    /// <summary>Starts the reconciliations that are due by <paramref name="soon"/>.</summary>
    public void Update(Instant now, Instant soon)
    {
        foreach (var session in sessions.All)
            if ((session.Active || session.Comparison.AgainSoon) &&
                Timing.IsDue(session.Comparison.LastMs, Pace.ReconcileMs, session.Comparison.AgainSoon ? now : soon))
                CompareInTurn(session, now);
    }

    /// <summary>
    /// Reconciles with a peer, unless this node is catching up from another one and would receive the same records
    /// twice. No peer can delay the others for long.
    /// </summary>
    public void CompareInTurn(Session session, Instant now)
    {
        session.Comparison.Wait(now);
        if (MustWait(session, now)) session.Comparison.RepeatSoon(Pace, now);
        else Compare(session, now);
    }

    /// <summary>Reconciles with every neighbour, even while catching up.</summary>
    public void CompareWithAll(Instant now)
    {
        foreach (var session in sessions.All)
            if (session.Active)
                Compare(session, now);
    }

    /// <summary>
    /// Records that a peer delivered an old record, which means that this node is catching up from it.
    /// </summary>
    public void Filled(Session session, Instant now) =>
        (_filler, _filledMs, _fills) = (session.Id, now.MonotonicMs, true);

    /// <summary>Handles a reconciliation message in the main scope.</summary>
    public Complaint? OnReconcile(Session session, V1.Reconcile message, Instant now)
    {
        var comparison = session.Comparison;
        if (!message.Answer && MustWait(session, now))
        {
            // This node starts its own session once it has caught up.
            comparison.Wait(now);
            comparison.RepeatSoon(Pace, now);
            comparisons.End(session, message);
            return null;
        }
        comparison.LastMs = session.UsedMs = now.MonotonicMs;
        comparison.AgainSoon = false;
        var step = GetReconciler(session, now).Handle(message);
        if (comparisons.Carry(session, message, step, now) is { } complaint) return complaint;
        if (step.Outcome == ReconcileOutcome.OutOfRounds) comparison.RepeatSoon(Pace, now);
        if (step.IsLast) comparison.FirstCompletedMs ??= now.MonotonicMs;
        // The peer had nothing new, so the others need not wait.
        if (message.Answer && step is { Reply: null, ToWant.Count: 0 } && session.Id == _filler && !_fills)
            _filledMs = long.MinValue;
        return null;
    }

    private bool MustWait(Session session, Instant now)
    {
        if (session.Id == _filler || _filledMs == long.MinValue) return false;
        if (now.MonotonicMs - _filledMs >= 2 * Pace.GraftMs) return false;
        var sinceMs = session.Comparison.WaitsSinceMs;
        return sinceMs == long.MaxValue || now.MonotonicMs - sinceMs < Pace.ReconcileMs / 10;
    }

    private void Compare(Session session, Instant now)
    {
        var comparison = session.Comparison;
        // Other peers wait until it is clear how much a new peer has to send.
        if (comparison.Reconciler is null) (_filler, _filledMs, _fills) = (session.Id, now.MonotonicMs, false);
        comparison.Begin(now);
        comparisons.Begin(session, GetReconciler(session, now), MainScope);
    }

    private Reconciler GetReconciler(Session session, Instant now)
    {
        // Fetched every time, because that also drops the records that have lapsed since.
        var leased = records.IsParted ? records.Indexes.LeasedGlobal : records.Indexes.LeasedAll;
        var index = session.KeepsCatalogue ? records.Index : leased.Get(records.GetLeaseCutoffMs(now));
        return session.Comparison.Reconciler ??= comparisons.Of(index);
    }
}
