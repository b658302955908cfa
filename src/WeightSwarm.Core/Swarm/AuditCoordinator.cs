using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Runs this node's checks of other nodes (replica audits and proofs of fetch progress) and applies their results.
/// </summary>
internal sealed class AuditCoordinator(SwarmComponents parts)
{
    /// <summary>Monotonic time of the next audit.</summary>
    public long NextDueMs => parts.Audits.NextDueMs;

    /// <summary>
    /// Sends any due challenges that ask peers to prove their replicas, and publishes this node's audit results.
    /// <paramref name="planned"/> is true if the replication planner has just run and refreshed the network snapshot.
    /// </summary>
    public void Update(bool planned, Instant now)
    {
        var timings = parts.Records.Timings;
        if (parts.Audits.BuildReportIfDue(timings, now) is { } report)
            parts.Publisher.Publish(RecordKind.AuditReport, [], report, AuditReportCodec.GetTtlMs(timings));
        parts.Progress.Update(timings, now);
        // After a start or a sleep, this node may not yet know which holdings were retracted.
        if (parts.Health.IsQuiet(now)) return;
        if (!planned && NextDueMs > now.MonotonicMs) return;
        var view = parts.View.Get();
        parts.Audits.Scan(view, now);
        parts.Audits.Update(view, now);
    }

    public void OnEnded(CoreInput.AuditEnded ended, Instant now)
    {
        if (parts.Records.Charter is null) return;
        var suspendVerdicts = parts.Replication.IsMassOutage || parts.Health.IsQuiet(now);
        if (parts.Audits.OnAuditEnded(ended, parts.View.Get(), suspendVerdicts, now))
            parts.Views.SetFailedAudits(parts.Audits.Tracker.Failed);
    }

    public void Restore(CoreInput.SavedAuditResultsLoaded saved)
    {
        parts.Audits.Restore(saved.Saved);
        if (!parts.Audits.Tracker.Failed.IsEmpty) parts.Views.SetFailedAudits(parts.Audits.Tracker.Failed);
    }
}
