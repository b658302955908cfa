using System.Collections.Immutable;
using System.Runtime.InteropServices;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Allocation;

namespace WeightSwarm.Simulation.Trims;

/// <summary>
/// One trial in which all holders of a slice decide at about the same time whether to release it. Delivers intents,
/// holdings and challenges with the setting's faults, runs the product's rule in each holder, and counts the remaining
/// replicas.
/// </summary>
internal sealed class TrimTrial
{
    private const long Never = long.MaxValue;

    private static readonly ImmutableArray<PeerReplica> _public =
        [.. Enumerable.Range(0, 64).Select(n => new PeerReplica(CreateNodeId(n), [], Counts: true))];

    private readonly TrimSetting _setting;
    private readonly SplitMix64 _random;
    private readonly TrimHolder[] _holders;
    private readonly long[,] _delays;
    private readonly PriorityQueue<Action, (long AtMs, int Order)> _events = new();
    private readonly long _cutFromMs = Never, _cutToMs = Never;
    private long _now;
    private int _order, _minCopies, _released;

    public TrimTrial(TrimSetting setting, ulong seed)
    {
        _setting = setting;
        _random = new SplitMix64(SplitMix64.Mix(seed));
        var count = (setting.LeavesTwo ? SpareCopyFinder.RescueFloor
            : setting.Copies + ReleaseProcedure.TrimMargin) + 1 + (int)_random.NextBelow(setting.MaxSurplus);
        _holders = new TrimHolder[count];
        for (var n = 0; n < count; n++) _holders[n] = CreateHolder(n);
        _delays = new long[count, count];
        for (var from = 0; from < count; from++)
            for (var to = 0; to < count; to++)
                _delays[from, to] =
                    _random.NextBelow(_random.NextBelow(2) == 0 ? setting.DelayMs : 1 + setting.DelayMs / 50);
        if (_random.NextBelow(100) < setting.PartitionPercent)
        {
            var waitMs = setting.Timings.ReleaseWaitMs;
            _cutFromMs = _random.NextBelow(3 * waitMs) - waitMs;
            _cutToMs = _cutFromMs + 1 + _random.NextBelow(2 * waitMs);
        }
        _minCopies = Intact;
    }

    private int Intact => _holders.Count(h => h.Alive && h.Holds);

    public TrimOutcome Run()
    {
        // Unless two are enough, the floor is N if any holder drains, and N + h if all trim.
        var required = _setting.LeavesTwo ? 2 : _setting.Copies +
            (_holders.All(h => h.Reason == ReleaseReason.Trim) ? ReleaseProcedure.TrimMargin : 0);
        var floor = Math.Min(Intact, required);
        foreach (var holder in _holders.Where(h => h.Alive))
            ScheduleAt(_random.NextBelow(_setting.StartMs + 1), () => Start(holder));
        while (_events.TryDequeue(out var next, out var when) && when.AtMs <= _setting.HorizonMs)
        {
            _now = when.AtMs;
            next();
        }
        return new TrimOutcome(floor, _minCopies, Intact, _released);
    }

    private TrimHolder CreateHolder(int number)
    {
        var id = _public[number].Node;
        return new TrimHolder
        {
            Number = number,
            Public = _public[number],
            Rule = new ReleaseProcedure(id, _setting.Timings, _random.Split()),
            Reason = _random.NextBelow(100) < _setting.DrainPercent ? ReleaseReason.Drain
                : _setting.LeavesTwo ? ReleaseReason.MakeRoom : ReleaseReason.Trim,
            Alive = _random.NextBelow(100) >= _setting.DeadPercent,
            Side = (int)_random.NextBelow(2),
            ClockMs = _random.NextBelow(_setting.SkewMs + 1),
            Release = new ReleaseAttempt
            {
                Model = default,
                Slice = 0,
                Reason = ReleaseReason.Trim,
                DueMs = 0
            },
        };
    }

    private void Start(TrimHolder holder)
    {
        var delay = _random.NextBelow(4) == 0 ? _random.NextBelow(_setting.Timings.ReleaseJitterMs)
            : _random.NextBelow(60_000);
        if (_setting.Rule == TrimRule.Naive)
        {
            ScheduleAt(_now + _random.NextBelow(_setting.Timings.ReleaseJitterMs), () => DecideNaively(holder));
            return;
        }
        holder.Release = holder.Release with
        {
            Reason = holder.Reason,
            DueMs = holder.GetInstant(_now).MonotonicMs + delay,
        };
        Step(holder);
        ScheduleAt(_now + delay, () => Step(holder));
    }

    private void DecideNaively(TrimHolder holder)
    {
        var facts = GetFacts(holder);
        if (ReleaseProcedure.CountSeen(facts) >= facts.GetRequiredReplicas(holder.Reason))
            ReleaseReplica(holder);
    }

    private void Step(TrimHolder holder)
    {
        if (!holder.Holds) return;
        var before = holder.Release.Phase;
        var (next, act) = holder.Rule.Advance(holder.Release, GetFacts(holder), holder.GetInstant(_now));
        holder.Release = next;
        switch (act)
        {
            case ReleaseAction.Announce: holder.Intent = (_now, next.Ticket, Never); break;
            case ReleaseAction.Withdraw:
                holder.Intent =
                holder.Intent!.Value with { WithdrawnMs = _now }; break;
            case ReleaseAction.Challenge:
                foreach (var asked in next.Challenged) Challenge(holder, _holders.First(h => h.Public.Node == asked));
                break;
            case ReleaseAction.Complete:
                ReleaseReplica(holder);
                return;
        }
        if (next.Phase != before) WakeAt(holder, next.DueMs);
        // Re-evaluate halfway through the wait; the product does so on every tick.
        if (act == ReleaseAction.Announce)
            ScheduleAt(_now + _setting.Timings.ReleaseWaitMs / 2, () => Step(holder));
    }

    private void WakeAt(TrimHolder holder, long dueMs) =>
        ScheduleAt(Math.Max(_now, dueMs - holder.GetInstant(0).MonotonicMs), () => Step(holder));

    private void Challenge(TrimHolder challenger, TrimHolder holder)
    {
        var ticket = challenger.Release.Ticket;
        // A response is true when sent, but may be used until the proof's validity period ends.
        ScheduleAt(_now + _random.NextBelow(_setting.Timings.ProofValidityMs), () =>
        {
            if (!challenger.Holds || challenger.Release.Ticket != ticket) return;
            var reached = holder.Alive && CanReach(challenger, holder, _now);
            var outcome = !reached ? StorageChallengeOutcome.Offline
                : holder.Holds ? StorageChallengeOutcome.Proven : StorageChallengeOutcome.NotHeld;
            var ticketMs = reached && holder.Pending && _setting.Rule == TrimRule.Ticketed
                ? holder.Release.Ticket.IssuedMs : 0;
            var arrives = _now + _random.NextBelow(Math.Max(1, GetDueMs(challenger) - _now));
            ScheduleAt(arrives, () => Receive(challenger, ticket, holder, outcome, ticketMs));
        });
    }

    private void Receive(
        TrimHolder challenger, ReleaseTicket ticket, TrimHolder holder, StorageChallengeOutcome outcome,
        long ticketMs)
    {
        if (!challenger.Holds || challenger.Release.Ticket != ticket) return;
        challenger.Release =
            ReleaseProcedure.RecordProof(challenger.Release, holder.Public.Node, outcome, ticketMs);
        Step(challenger);
    }

    private static long GetDueMs(TrimHolder holder) => holder.Release.DueMs - holder.GetInstant(0).MonotonicMs;

    private void ReleaseReplica(TrimHolder holder)
    {
        holder.Holds = false;
        holder.GoneAtMs = _now;
        _released++;
        _minCopies = Math.Min(_minCopies, Intact);
    }

    private ReleaseInput GetFacts(TrimHolder viewer)
    {
        var holders = new List<PeerReplica>(_holders.Length);
        var intents = new List<AnnouncedRelease>();
        var reached = 0;
        foreach (var other in _holders)
        {
            if (other == viewer) continue;
            if (CanReach(viewer, other, _now)) reached++;
            if (GetArrivalMs(other, viewer, other.GoneAtMs) > _now) holders.Add(other.Public);
            if (other.Intent is not { } intent || GetArrivalMs(other, viewer, intent.AtMs) > _now) continue;
            if (GetArrivalMs(other, viewer, intent.WithdrawnMs) <= _now) continue;
            if (_now < intent.AtMs + _setting.Timings.IntentTtlMs)
                intents.Add(new AnnouncedRelease(0, intent.Ticket));
        }
        var facts = new ReleaseInput
        {
            Target = _setting.Copies,
            CopiesToLeave = _setting.LeavesTwo ? SpareCopyFinder.RescueFloor : null,
            Holders = ImmutableCollectionsMarshal.AsImmutableArray(holders.ToArray()),
            Intents = ImmutableCollectionsMarshal.AsImmutableArray(intents.ToArray()),
            MonitorsUnreachable = 2 * reached < _holders.Length - 1,
            Neighbours = reached,
        };
        return facts with
        {
            Wanted =
            ReleaseProcedure.CountSeen(facts) >= facts.GetRequiredReplicas(viewer.Reason)
        };
    }

    private bool CanReach(TrimHolder one, TrimHolder other, long atMs) =>
        one.Side == other.Side || atMs < _cutFromMs || atMs >= _cutToMs;

    /// <summary>Returns when a published record reaches another holder. A partition delays it until it heals.</summary>
    private long GetArrivalMs(TrimHolder from, TrimHolder to, long publishedMs)
    {
        if (publishedMs == Never) return Never;
        var arrives = publishedMs + _delays[from.Number, to.Number];
        return CanReach(from, to, arrives) ? arrives : _cutToMs + _delays[from.Number, to.Number];
    }

    private void ScheduleAt(long ms, Action action) => _events.Enqueue(action, (ms, _order++));

    private static NodeId CreateNodeId(int number)
    {
        Span<byte> name = [(byte)number];
        return new NodeId(Hash256.Compute(name));
    }
}
