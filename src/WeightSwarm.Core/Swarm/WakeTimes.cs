using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>When a core has something to do by itself, and when a tick would do nothing.</summary>
internal sealed class WakeTimes(SwarmParts parts, PlanRound plan, AuditRound audits)
{
    /// <summary>What the inputs since the last tick ask for.</summary>
    private enum Asks
    {
        /// <summary>Nothing: what is due is due no sooner.</summary>
        Nothing,
        /// <summary>A look: something may be due sooner, and each part can tell whether it is.</summary>
        Look,
        /// <summary>A tick, as only that finds out what there is to do.</summary>
        Tick,
    }

    private long _apartFromGossipMs = long.MinValue;
    private Asks _asked = Asks.Tick, _taken;
    private int _streamsSeen;

    /// <summary>When (monotonic) the next tick is wanted.</summary>
    public long NextMs { get; private set; } = long.MinValue;

    /// <summary>Whether a tick would do something now; finds <see cref="NextMs"/> anew.</summary>
    public bool IsDue(Instant now)
    {
        if (_apartFromGossipMs <= now.MonotonicMs && _asked != Asks.Tick)
            _apartFromGossipMs = DueApartFromGossipMs(now, parts.Watch.MovedDueMs(parts.Records.Pace, now));
        NextMs = Math.Min(_apartFromGossipMs, parts.Gossip.NextDueMs(now, isPutOff: _asked == Asks.Nothing));
        if (_asked == Asks.Look) _asked = Asks.Nothing;
        return NextMs <= now.MonotonicMs;
    }

    /// <summary>
    /// A record came. What others say of their copies changes the view, and so perhaps the plan: whether that is due by
    /// now can be seen without making it.
    /// </summary>
    public void Took(Record record)
    {
        var asks = record.Author != parts.Self &&
            record.Kind is RecordKind.AuditReport or RecordKind.Holding or RecordKind.Claim ? Asks.Look : Asks.Tick;
        if (asks > _taken) _taken = asks;
    }

    /// <summary>
    /// An input was handled. A tick leaves only what is due later. Whatever else happens may have made something due;
    /// all but frames that only put things off, as long as they end no stream and nobody comes back with them.
    /// </summary>
    public void Handled(CoreInput input, Instant now)
    {
        if (input is CoreInput.Tick)
        {
            _apartFromGossipMs = DueApartFromGossipMs(now, parts.Watch.NextDueMs(parts.Records.Pace, now));
            var due = Math.Min(_apartFromGossipMs, parts.Gossip.NextDueMs(now));
            NextMs = Math.Max(due, now.MonotonicMs + 1);
            // Nobody is judged in the quiet after a start: when that ends, what was left undone is done by a tick.
            _asked = parts.Trust.IsQuiet(now) ? Asks.Tick : Asks.Nothing;
        }
        else if (AskedBy(input) is not Asks.Nothing and var asks)
        {
            if (asks > _asked) _asked = asks;
            NextMs = _apartFromGossipMs = now.MonotonicMs;
        }
        (_streamsSeen, _taken) = (parts.Gossip.SessionCount, Asks.Nothing);
    }

    /// <summary>Asks for a tick as soon as possible.</summary>
    public void RequestTick(Instant now) =>
        (_asked, NextMs, _apartFromGossipMs) = (Asks.Tick, now.MonotonicMs, now.MonotonicMs);

    private Asks AskedBy(CoreInput input) =>
        parts.Trust.IsDeaf || plan.IsLivenessNew || _streamsSeen != parts.Gossip.SessionCount ||
        ComparesSoon(input) ? Asks.Tick
        : PutsOff(input) ? Asks.Nothing
        : input is CoreInput.FrameArrived { Frame.Push: not null } ? _taken
        : input is CoreInput.DialFailed ? Asks.Look
        : Asks.Tick;

    /// <summary>A message of a reconciliation may be put off until this node has its hands free, or be the last of many
    /// with something left, or compare all with one that is parted: then the next comparison is soon.</summary>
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
