using System.Net;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using static WeightSwarm.Simulation.World.CoreInternals;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Drives a core without its streams, its failure detector and its location tracker, for which
/// <see cref="IdealGossip"/> stands in. Records, leases, the view, the planner and the audits are the daemon's.
/// </summary>
internal sealed class GossipFreeDriver(SwarmCore core) : CoreDriver(core)
{
    private bool _needsTick = true;

    public SwarmComponents Parts { get; } = GetParts(core);

    public override long NextWakeMs => _needsTick ? Core.Now.MonotonicMs : GetDueMs(Core.Now);

    public override bool IsDue(Instant now) => _needsTick || GetDueMs(now) <= now.MonotonicMs;

    public override IReadOnlyList<CoreOutput> Handle(CoreInput input, Instant now)
    {
        Parts.Time.Now = now;
        GetPlan(Core).OnInput(input);
        if (input is CoreInput.Tick) Tick(now);
        else Dispatch(Core, input, now);
        _needsTick = input is not (CoreInput.Tick or CoreInput.AuditEnded);
        return Parts.Outbox.Drain();
    }

    /// <summary>Offers a record as if a peer had sent it.</summary>
    public IReadOnlyList<CoreOutput> Receive(Record record, Instant now)
    {
        Parts.Time.Now = now;
        if (Parts.Records.Offer(record, now) != AddRecordResult.Accepted) return [];
        OnNewRecord(Core, new NewlyAcceptedRecord(record, IPAddress.None), now);
        _needsTick |= record.Kind == RecordKind.Charter || GetPlan(Core).HasLivenessChanged;
        return Parts.Outbox.Drain();
    }

    public void RequestTick() => _needsTick = true;

    private void Tick(Instant now)
    {
        Parts.Lapsed.Update(now);
        if (Core.Charter is null) return;
        Parts.Node.SetSpace(Parts.Replication.OfferedBytes, Parts.Replication.Space);
        Parts.Node.Update(now);
        Parts.Replication.Update(Parts.Records.Timings, !Parts.Health.HasRecovered, now);
        Parts.Leases.Update(now);
        GetAudits(Core).Update(GetPlan(Core).Update(now), now);
    }

    private long GetDueMs(Instant now)
    {
        if (Core.Charter is null) return long.MaxValue;
        if (Parts.Releases.IsBusy) return now.MonotonicMs;
        var due = Parts.Health.IsQuiet(now) ? Parts.Health.QuietUntilMs : long.MaxValue;
        due = Math.Min(due, Math.Min(Parts.Records.NextExpiryMs, Parts.Lapsed.NextDueMs));
        due = Math.Min(due, Math.Min(Parts.Node.GetNextDueMs(), Parts.Leases.GetNextDueMs()));
        due = Math.Min(due, Parts.Replication.GetNextDueMs(Parts.Records.Timings, !Parts.Health.HasRecovered, now));
        return Math.Min(due, Math.Min(GetAudits(Core).GetNextDueMs(now), GetPlan(Core).GetNextDueMs(now)));
    }
}
