using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>
/// Reconciles records periodically, to recover those that broadcasts did not deliver. It does so with each neighbour,
/// and with a uniformly random node, which also repairs a partitioned overlay.
/// </summary>
internal sealed class AntiEntropy(
    GossipRecordSet records, GossipSessionTable sessions, ReconciliationExchange exchange)
{
    private long _lastRandomMs = long.MinValue;

    // The peer that this node is catching up from, or may be, and when it last sent old records.
    private SessionId _catchUpPeer;
    private long _catchUpMs = long.MinValue;
    private bool _isCatchingUp;

    /// <summary>Monotonic time of the next reconciliation with a random node.</summary>
    public long RandomPeerDueMs => PeriodicSchedule.GetNextDueMs(_lastRandomMs, Timings.ReconcileFarMs);

    private TimingProfile Timings => records.Timings;

    public void OnRandomPeerReconciled(Instant now) => _lastRandomMs = now.MonotonicMs;

    /// <summary>Draws again after a probe period. At night every peer may be off for hours.</summary>
    public void OnRandomPeerUnavailable(Instant now) =>
        _lastRandomMs = now.MonotonicMs + Timings.ProbeMs - Timings.ReconcileFarMs;

    /// <summary>Starts the reconciliations that are due by <paramref name="soon"/>.</summary>
    public void Update(Instant now, Instant soon)
    {
        foreach (var session in sessions.All)
            if ((session.Active || session.ReconcileState.RepeatScheduled) &&
                PeriodicSchedule.IsDue(session.ReconcileState.LastMs, Timings.ReconcileMs,
                    session.ReconcileState.RepeatScheduled ? now : soon))
                ReconcileInTurn(session, now);
    }

    /// <summary>
    /// Reconciles with a peer, unless this node is catching up from another and would receive the same records twice.
    /// It then retries soon. The wait is limited, so one peer cannot block reconciliation with the others.
    /// </summary>
    public void ReconcileInTurn(GossipSession session, Instant now)
    {
        session.ReconcileState.Wait(now);
        if (MustWait(session, now)) session.ReconcileState.RepeatSoon(Timings, now);
        else Reconcile(session, now);
    }

    /// <summary>Reconciles with every neighbour now, without the wait of <see cref="ReconcileInTurn"/>.</summary>
    public void ReconcileWithAll(Instant now)
    {
        foreach (var session in sessions.All)
            if (session.Active)
                Reconcile(session, now);
    }

    /// <summary>
    /// Notes that a peer is sending older records that this node missed, so that reconciliation with other peers waits
    /// for it to finish.
    /// </summary>
    public void OnOldRecord(GossipSession session, Instant now) =>
        (_catchUpPeer, _catchUpMs, _isCatchingUp) = (session.Id, now.MonotonicMs, true);

    /// <summary>Asks again for the records that may have been dropped for lack of a catalogue entry.</summary>
    public void OnNewEntry(Instant now)
    {
        foreach (var session in sessions.All)
            if (session.ReconcileState.HasDroppedRecords)
                session.ReconcileState.ResumeSoon(Timings, now);
    }

    /// <summary>Handles a peer's reconciliation message.</summary>
    public ProtocolViolationReport? OnReconcile(GossipSession session, V1.Reconcile message, Instant now)
    {
        var state = session.ReconcileState;
        if (!message.Answer && MustWait(session, now))
        {
            // This node starts its own session once it has caught up.
            state.Wait(now);
            state.RepeatSoon(Timings, now);
            exchange.End(session, message);
            return null;
        }
        session.UsedMs = now.MonotonicMs;
        state.Postpone(Timings, now);
        var step = GetReconciler(session).Handle(message);
        if (exchange.Execute(session, message, step, now) is { } violation) return violation;
        if (step.Outcome == ReconcileOutcome.OutOfRounds) state.RepeatSoon(Timings, now);
        if (step.IsLast) state.FirstCompletedMs ??= now.MonotonicMs;
        // The peer had nothing new, so the others need not wait.
        if (message.Answer && step is { Reply: null, ToWant.Count: 0 } && session.Id == _catchUpPeer && !_isCatchingUp)
            _catchUpMs = long.MinValue;
        return null;
    }

    private bool MustWait(GossipSession session, Instant now)
    {
        if (session.Id == _catchUpPeer || _catchUpMs == long.MinValue) return false;
        if (now.MonotonicMs - _catchUpMs >= 2 * Timings.GraftMs) return false;
        return session.ReconcileState.WaitingSinceMs is not { } sinceMs ||
            now.MonotonicMs - sinceMs < Timings.ReconcileMs / 10;
    }

    private void Reconcile(GossipSession session, Instant now)
    {
        var state = session.ReconcileState;
        // Other peers wait until it is clear how much a new peer has to send.
        if (state.Reconciler is null)
            (_catchUpPeer, _catchUpMs, _isCatchingUp) = (session.Id, now.MonotonicMs, false);
        state.Start(now);
        exchange.Start(session, GetReconciler(session));
    }

    private RecordSetReconciler GetReconciler(GossipSession session) =>
        session.ReconcileState.Reconciler ??= exchange.CreateReconciler(records.Index);
}
