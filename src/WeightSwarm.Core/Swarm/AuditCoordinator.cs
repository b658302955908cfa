using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Runs this node's checks of other nodes (replica audits and proofs of fetch progress) and applies their results.
/// </summary>
internal sealed class AuditCoordinator(SwarmComponents parts)
{
    private readonly PromptAuditReporter _prompt = new();

    /// <summary>Returns the monotonic time at which <see cref="Update"/> next has work.</summary>
    public long GetNextDueMs(Instant now) => Math.Min(
        Math.Min(GetNextAuditMs(now), parts.Progress.NextDueMs),
        Math.Min(_prompt.DueMs, parts.Audits.GetReportDueMs(parts.Records.Timings)));

    /// <summary>
    /// Sends any due challenges that ask peers to prove their replicas, and publishes this node's audit results.
    /// <paramref name="planned"/> is true if the replication planner has just run and refreshed the network snapshot.
    /// </summary>
    public void Update(bool planned, Instant now)
    {
        var timings = parts.Records.Timings;
        Publish([], parts.Audits.BuildReportIfDue(timings, now), AuditReportCodec.GetTtlMs(timings));
        Publish(
            AuditReportCodec.PromptSubject, _prompt.BuildIfDue(timings, now), AuditReportCodec.GetPromptTtlMs(timings));
        parts.Progress.Update(timings, now);
        if (!planned && GetNextAuditMs(now) > now.MonotonicMs) return;

        parts.Holders.Scan(parts.View.Get(), parts.Health.QuietUntilMs, now);
        var view = parts.View.Get();
        parts.Holders.StartChallenges(parts.Audits, view, now);
        // After a start or a sleep, this node may not yet know which holdings were retracted.
        if (parts.Health.IsQuiet(now)) return;
        parts.Audits.Scan(view, now);
        parts.Audits.Update(view, now);
    }

    public void OnEnded(CoreInput.AuditEnded ended, Instant now)
    {
        if (parts.Records.Charter is null || !parts.Audits.Awaits(ended)) return;
        var isQuiet = parts.Health.IsQuiet(now);
        if (parts.Audits.OnAuditEnded(ended, parts.View.Get(), parts.Replication.IsMassOutage || isQuiet, now))
            parts.Views.SetFailedAudits(parts.Audits.Tracker.Failed);

        var view = parts.View.Get();
        if (ended.Outcome != StorageChallengeOutcome.Proven)
        {
            var trustsSelf = !isQuiet && !parts.Health.IsDegraded(now);
            parts.Holders.OnUnproved(ended, trustsSelf, () => ShouldConnect(view, ended.Copy.Holder), view, now);
        }
        else if (parts.Holders.OnPassed(ended.Copy, view, now)) _prompt.Add(ended.Copy, now);
    }

    public void Restore(CoreInput.SavedAuditResultsLoaded saved)
    {
        parts.Audits.Restore(saved.Saved);
        parts.Holders.Restore(saved.Holders);
        if (!parts.Audits.Tracker.Failed.IsEmpty) parts.Views.SetFailedAudits(parts.Audits.Tracker.Failed);
    }

    private long GetNextAuditMs(Instant now)
    {
        if (parts.Holders.NeedsScan) return now.MonotonicMs;
        return Math.Min(
            parts.Audits.IsFull ? long.MaxValue : parts.Holders.NextDueMs,
            parts.Health.IsQuiet(now) ? long.MaxValue : parts.Audits.NextDueMs);
    }

    private bool ShouldConnect(SwarmView view, NodeId holder) =>
        new NodeConnectivity(view, parts.Views.Members.Nodes, peers: []).CanConnect(parts.Self, holder);

    private void Publish(ReadOnlySpan<byte> subject, V1.AuditReport? report, long ttlMs)
    {
        if (report is not null) parts.Publisher.Publish(RecordKind.AuditReport, subject, report, ttlMs);
    }
}
