using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>Computes when the <see cref="SwarmCore"/> next needs a tick, so that idle ticks can be skipped.</summary>
internal sealed class TickScheduler(SwarmComponents parts, PlanningScheduler plan, AuditCoordinator audits)
{
    /// <summary>What must happen before <see cref="NextMs"/> is reliable again.</summary>
    private enum TickUrgency
    {
        None,
        /// <summary>A deadline may now be earlier, so all deadlines must be recomputed.</summary>
        Recheck,
        /// <summary>A tick must run, because only that can determine the new deadlines.</summary>
        Tick,
    }

    private long _nonGossipDueMs = long.MinValue;
    private TickUrgency _urgency = TickUrgency.Tick, _recordNeed;
    private int _streamsSeen;

    /// <summary>Time (monotonic) at which the next tick is needed.</summary>
    public long NextMs { get; private set; } = long.MinValue;

    /// <summary>Recomputes <see cref="NextMs"/> and returns whether that time has come.</summary>
    public bool IsDue(Instant now)
    {
        if (_nonGossipDueMs <= now.MonotonicMs && _urgency != TickUrgency.Tick)
            _nonGossipDueMs = GetNonGossipDueMs(now, parts.Detector.RefreshDueMs(parts.Records.Timings, now));
        NextMs = Math.Min(_nonGossipDueMs, parts.Gossip.GetNextDueMs(now, onlyPostponed: _urgency == TickUrgency.None));
        if (_urgency == TickUrgency.Recheck) _urgency = TickUrgency.None;
        return NextMs <= now.MonotonicMs;
    }

    /// <summary>
    /// Notes that a new record may make periodic work due sooner. Most records require an immediate tick. If a peer
    /// only reports stored slices, a fetch or audits, it is enough to recompute the deadlines.
    /// </summary>
    public void OnRecord(Record record)
    {
        var urgency = record.Author != parts.Self &&
            record.Kind is RecordKind.AuditReport or RecordKind.Holding or RecordKind.Claim
                ? TickUrgency.Recheck : TickUrgency.Tick;
        if (urgency > _recordNeed) _recordNeed = urgency;
    }

    /// <summary>
    /// Updates <see cref="NextMs"/> after an input. Most inputs may move it earlier. Routine frames such as pings can
    /// only postpone timeouts, so they leave it alone unless they close a stream or bring a peer back online.
    /// </summary>
    public void OnInputHandled(CoreInput input, Instant now)
    {
        if (input is CoreInput.Tick)
        {
            _nonGossipDueMs = GetNonGossipDueMs(now, parts.Detector.GetNextDueMs(parts.Records.Timings, now));
            var due = Math.Min(_nonGossipDueMs, parts.Gossip.GetNextDueMs(now));
            NextMs = Math.Max(due, now.MonotonicMs + 1);
            // No peer is reported down during the quiet period, so a tick must catch up when it ends.
            _urgency = parts.Health.IsQuiet(now) ? TickUrgency.Tick : TickUrgency.None;
        }
        else if (GetNeed(input) is not TickUrgency.None and var urgency)
        {
            if (urgency > _urgency) _urgency = urgency;
            NextMs = _nonGossipDueMs = now.MonotonicMs;
        }
        (_streamsSeen, _recordNeed) = (parts.Gossip.SessionCount, TickUrgency.None);
    }

    public void RequestTick(Instant now) =>
        (_urgency, NextMs, _nonGossipDueMs) = (TickUrgency.Tick, now.MonotonicMs, now.MonotonicMs);

    private TickUrgency GetNeed(CoreInput input) =>
        parts.Health.IsIsolated || plan.HasLivenessChanged || _streamsSeen != parts.Gossip.SessionCount ||
        ReconcilesSoon(input) ? TickUrgency.Tick
        : OnlyPostpones(input) ? TickUrgency.None
        : input is CoreInput.FrameArrived { Frame.Push: not null } ? _recordNeed
        : input is CoreInput.DialFailed ? TickUrgency.Recheck
        : TickUrgency.Tick;

    /// <summary>Whether the input is a reconciliation message that may have scheduled an early one.</summary>
    private bool ReconcilesSoon(CoreInput input) =>
        input is CoreInput.FrameArrived { Frame.Reconcile: not null } && parts.Gossip.HasEarlyReconciliation;

    private static bool OnlyPostpones(CoreInput input) => input is CoreInput.BroadcastDue or CoreInput.FrameArrived
    {
        Frame.KindCase: V1.Frame.KindOneofCase.Ping or V1.Frame.KindOneofCase.Pong
            or V1.Frame.KindOneofCase.Reconcile or V1.Frame.KindOneofCase.Want or V1.Frame.KindOneofCase.Graft
            or V1.Frame.KindOneofCase.Prune or V1.Frame.KindOneofCase.IHave,
    };

    private long GetNonGossipDueMs(Instant now, long watchMs)
    {
        var (timings, isQuiet) = (parts.Records.Timings, parts.Health.IsQuiet(now));
        var due = Math.Min(Math.Min(parts.Records.NextExpiryMs, parts.Lapsed.NextDueMs), watchMs);
        due = Math.Min(due, parts.Clones.NextDueMs);
        if (isQuiet) due = Math.Min(due, parts.Health.QuietUntilMs);
        due = Math.Min(due, parts.Health.GetNextDueMs(now));
        if (parts.Records.Charter is null) return due;
        due = Math.Min(due, parts.Node.GetNextDueMs());
        due = Math.Min(due, parts.Locations.NextDueMs);
        due = Math.Min(due, Math.Min(parts.OwnDiskCheck.NextDueMs, parts.DiskChecks.NextDueMs));
        due = Math.Min(due, parts.Leases.GetNextDueMs());
        due = Math.Min(due, parts.Replication.GetNextDueMs(timings, !parts.Health.HasRecovered, now));
        if (parts.Releases.IsBusy || parts.FetchGate.IsWaitingForPeers(now)) return now.MonotonicMs;
        due = Math.Min(due, audits.GetNextDueMs(now));
        return Math.Min(due, plan.GetNextDueMs(now));
    }
}
