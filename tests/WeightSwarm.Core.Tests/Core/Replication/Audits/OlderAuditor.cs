using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;

namespace WeightSwarm.Tests.Core.Replication.Audits;

/// <summary>Simulates an older daemon without audit windows, whose routine audits are spread over each epoch.</summary>
internal sealed class OlderAuditor
{
    private static readonly TimingProfile _timings = TimingProfile.Real;

    private readonly PriorityQueue<(ReplicaKey Copy, long Epoch), long> _turns = new();
    private readonly AuditSchedule _schedule;
    private readonly NodeId _self;

    public OlderAuditor(NodeId self, AuditSchedule schedule, IEnumerable<ReplicaKey> copies, long fromMs, int epochs)
    {
        (_self, _schedule) = (self, schedule);
        foreach (var copy in copies)
            foreach (var epoch in Enumerable.Range((int)AuditSchedule.GetEpoch(copy, fromMs, _timings), epochs))
                if (schedule.GetAuditorRank(self, copy, epoch) is >= 0 and var rank
                    && GetDueMs(copy, epoch, rank) is var dueMs && dueMs >= fromMs)
                    _turns.Enqueue((copy, epoch), dueMs);
    }

    public AuditTracker Tracker { get; } = new();

    /// <summary>Returns when an auditor's audit is due, in Unix milliseconds; `first_due_ms` in the vectors.</summary>
    public static long GetDueMs(ReplicaKey copy, long epoch, int rank) =>
        AuditSchedule.GetStartMs(copy, epoch, _timings) + AuditSchedule.GetJitterMs(copy, _timings.AuditMs / 3) +
        rank * _timings.AuditMs / 3;

    /// <summary>Runs the audits that are due, which all pass, and returns how many were not skipped.</summary>
    public int Audit(long unixMs, GossipRecordSet reports)
    {
        var audits = 0;
        while (_turns.TryPeek(out var turn, out var dueMs) && dueMs <= unixMs)
        {
            _turns.Dequeue();
            var since = AuditSchedule.GetStartMs(turn.Copy, turn.Epoch, _timings) -
                _timings.AuditMs / AuditReportCodec.PartsPerPeriod;
            if (_schedule.GetAuditors(turn.Copy, turn.Epoch).Any(other => other != _self
                && AuditReportCodec.Find(reports, other) is { } report
                && AuditReportCodec.GetPassedMs(report, turn.Copy, _timings) >= since)) continue;
            Tracker.RecordOutcome(
                turn.Copy, StorageChallengeOutcome.Proven, 1, new AuditVerdictContext(unixMs, true, 0, false),
                _timings);
            audits++;
        }
        return audits;
    }
}
