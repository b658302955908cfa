using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>Computes when a core next needs a tick, so that idle ticks can be skipped.</summary>
internal sealed class WakeTimes(SwarmParts parts, PlanRound plan, AuditRound audits)
{
    /// <summary>The work required by the inputs since the last tick.</summary>
    private enum Asks
    {
        /// <summary>Nothing has become due earlier.</summary>
        Nothing,
        /// <summary>Something may be due earlier, and the components can report whether it is.</summary>
        Look,
        /// <summary>Only a tick can determine what is due.</summary>
        Tick,
    }

    private long _apartFromGossipMs = long.MinValue;
    private Asks _asked = Asks.Tick, _taken;
    private int _streamsSeen;

    /// <summary>Time (monotonic) at which the next tick is needed.</summary>
    public long NextMs { get; private set; } = long.MinValue;

    /// <summary>Recomputes <see cref="NextMs"/> and returns whether a tick would do anything now.</summary>
    public bool IsDue(Instant now)
    {
        if (_apartFromGossipMs <= now.MonotonicMs && _asked != Asks.Tick)
            _apartFromGossipMs = DueApartFromGossipMs(now, parts.Watch.MovedDueMs(parts.Records.Pace, now));
        NextMs = Math.Min(_apartFromGossipMs, parts.Gossip.NextDueMs(now, isPutOff: _asked == Asks.Nothing));
        if (_asked == Asks.Look) _asked = Asks.Nothing;
        return NextMs <= now.MonotonicMs;
    }

    /// <summary>
    /// Notes a new record. Another node's holding, claim or audit report may change the plan, but whether a pass is due
    /// can be checked without a tick.
    /// </summary>
    public void Took(Record record)
    {
        var asks = record.Author != parts.Self &&
            record.Kind is RecordKind.AuditReport or RecordKind.Holding or RecordKind.Claim ? Asks.Look : Asks.Tick;
        if (asks > _taken) _taken = asks;
    }

    /// <summary>
    /// Updates the wake time after an input. A tick leaves only future work. Any other input may make work due, except
    /// frames that only postpone it, provided they close no stream and revive no peer.
    /// </summary>
    public void Handled(CoreInput input, Instant now)
    {
        if (input is CoreInput.Tick)
        {
            _apartFromGossipMs = DueApartFromGossipMs(now, parts.Watch.NextDueMs(parts.Records.Pace, now));
            var due = Math.Min(_apartFromGossipMs, parts.Gossip.NextDueMs(now));
            NextMs = Math.Max(due, now.MonotonicMs + 1);
            // No peer is reported down during the quiet period, so a tick must catch up when it ends.
            _asked = parts.Trust.IsQuiet(now) ? Asks.Tick : Asks.Nothing;
        }
        else if (AskedBy(input) is not Asks.Nothing and var asks)
        {
            if (asks > _asked) _asked = asks;
            NextMs = _apartFromGossipMs = now.MonotonicMs;
        }
        (_streamsSeen, _taken) = (parts.Gossip.SessionCount, Asks.Nothing);
    }

    /// <summary>Requests a tick as soon as possible.</summary>
    public void RequestTick(Instant now) =>
        (_asked, NextMs, _apartFromGossipMs) = (Asks.Tick, now.MonotonicMs, now.MonotonicMs);

    private Asks AskedBy(CoreInput input) =>
        parts.Trust.IsDeaf || plan.IsLivenessNew || _streamsSeen != parts.Gossip.SessionCount ||
        ComparesSoon(input) ? Asks.Tick
        : PutsOff(input) ? Asks.Nothing
        : input is CoreInput.FrameArrived { Frame.Push: not null } ? _taken
        : input is CoreInput.DialFailed ? Asks.Look
        : Asks.Tick;

    /// <summary>
    /// Whether a reconciliation message may cause another round soon: it may be deferred while this node is busy, end a
    /// long exchange with differences left, or compare everything with a sharded node.
    /// </summary>
    private bool ComparesSoon(CoreInput input) => input is CoreInput.FrameArrived { Frame.Reconcile: not null } &&
        (parts.Records.IsParted || parts.Gossip.ComparesSoon);

    private static bool PutsOff(CoreInput input) => input is CoreInput.BroadcastDue or CoreInput.FrameArrived
    {
        Frame.KindCase: V1.Frame.KindOneofCase.Ping or V1.Frame.KindOneofCase.Pong
            or V1.Frame.KindOneofCase.Reconcile or V1.Frame.KindOneofCase.Want or V1.Frame.KindOneofCase.Graft
            or V1.Frame.KindOneofCase.Prune or V1.Frame.KindOneofCase.IHave,
    };

    private long DueApartFromGossipMs(Instant now, long watchMs)
    {
        if (parts.Clones.MayBeCloned) return now.MonotonicMs;
        var (pace, isQuiet) = (parts.Records.Pace, parts.Trust.IsQuiet(now));
        var due = Math.Min(parts.Records.NextExpiryMs, watchMs);
        if (isQuiet) due = Math.Min(due, parts.Trust.QuietUntilMs);
        due = Math.Min(due, parts.Trust.NextDueMs(now));
        if (parts.Records.Charter is null) return due;
        due = Math.Min(due, parts.Node.NextDueMs());
        due = Math.Min(due, parts.Leases.NextDueMs());
        due = Math.Min(due, parts.Buckets.NextDueMs);
        due = Math.Min(due, parts.Replication.NextDueMs(pace, parts.Trust.TakesUp(now), now));
        if (parts.Releases.IsBusy) return now.MonotonicMs;
        due = Math.Min(due, parts.Audits.ReportDueMs(pace));
        due = Math.Min(due, parts.Progress.NextDueMs);
        if (!isQuiet) due = Math.Min(due, audits.NextDueMs);
        return Math.Min(due, plan.NextDueMs(now));
    }
}
