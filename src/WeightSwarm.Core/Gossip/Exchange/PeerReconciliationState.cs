using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>The state of reconciling gossip records with one peer. Times are monotonic.</summary>
internal sealed class PeerReconciliationState
{
    private long? _resumeAtMs;
    private long _resumedMs = long.MinValue;

    /// <summary>Created on first use.</summary>
    public RecordSetReconciler? Reconciler { get; set; }

    public long LastMs { get; set; } = long.MinValue;

    /// <summary>Time at which the first reconciliation with this peer completed; null before that.</summary>
    public long? FirstCompletedMs { get; set; }

    /// <summary>Whether the next reconciliation is scheduled for an exact time, and must not be moved.</summary>
    public bool RepeatScheduled { get; set; }

    /// <summary>When this peer started waiting for its turn; null if it is not waiting.</summary>
    public long? WaitingSinceMs { get; set; }

    /// <summary>Whether one of the peer's records was over its author's limit, which a new entry may lift.</summary>
    public bool HasDroppedRecords { get; set; }

    public bool IsOpen => Reconciler is { IsOpen: true };

    /// <summary>
    /// Schedules another reconciliation soon. A peer receives broadcasts only once it is a neighbour, so it can miss
    /// records between its first reconciliation and that moment.
    /// </summary>
    public void RepeatSoon(TimingProfile timings, Instant now) =>
        (LastMs, RepeatScheduled) = (now.MonotonicMs - timings.ReconcileMs + 2 * timings.GraftMs, true);

    public void Wait(Instant now) => WaitingSinceMs ??= now.MonotonicMs;

    /// <summary>
    /// Schedules a reconciliation for records that a limit held back. There are at most ten of these in a period, and
    /// one that is already running is no substitute.
    /// </summary>
    public void ResumeSoon(TimingProfile timings, Instant now)
    {
        if (_resumeAtMs is not null) return;
        _resumeAtMs = PeriodicSchedule.GetNextDueMs(_resumedMs, timings.ReconcileMs / 10);
        Postpone(timings, now);
    }

    /// <summary>Moves the next reconciliation to a period from now, or less after <see cref="ResumeSoon"/>.</summary>
    public void Postpone(TimingProfile timings, Instant now)
    {
        RepeatScheduled = _resumeAtMs is not null;
        LastMs = _resumeAtMs is { } atMs
            ? Math.Max(atMs, now.MonotonicMs + 2 * timings.GraftMs) - timings.ReconcileMs : now.MonotonicMs;
    }

    public void Start(Instant now)
    {
        if (_resumeAtMs is not null) (_resumeAtMs, _resumedMs, HasDroppedRecords) = (null, now.MonotonicMs, false);
        (LastMs, RepeatScheduled, WaitingSinceMs) = (now.MonotonicMs, false, null);
    }
}
