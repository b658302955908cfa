using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>Drives audits, timed challenges and progress challenges, and applies their results.</summary>
internal sealed class AuditRound(SwarmParts parts)
{
    /// <summary>Time (monotonic) of the next audit or timed challenge.</summary>
    public long NextDueMs => Math.Min(parts.Audits.NextDueMs, parts.Timed.NextDueMs);

    /// <summary>
    /// Issues due challenges and publishes the audit report. <paramref name="planned"/> indicates a new plan, and
    /// therefore a new view.
    /// </summary>
    public void Update(bool planned, Instant now)
    {
        var pace = parts.Records.Pace;
        if (parts.Audits.Report(pace, now) is { } report)
            parts.Publisher.Publish(RecordKind.AuditReport, [], report, AuditReports.TtlMs(pace));
        parts.Progress.Update(pace, now);
        // After a start or a sleep, this node may not yet know which holdings were retracted.
        if (parts.Trust.IsQuiet(now) || !planned && NextDueMs > now.MonotonicMs) return;
        var view = parts.View.Get();
        parts.Audits.Survey(view, now);
        parts.Audits.Update(view, now);
        parts.Timed.Update(view, now);
    }

    /// <summary>Handles the end of an audit.</summary>
    public void Ended(CoreInput.AuditEnded ended, Instant now)
    {
        if (parts.Records.Charter is null) return;
        var isStorm = parts.Replication.StormBreakerOpen || parts.Trust.IsQuiet(now);
        if (parts.Audits.Ended(ended, parts.View.Get(), isStorm, now)) parts.Views.Failed(parts.Audits.Book.Failed);
    }

    /// <summary>Handles the end of a timed challenge.</summary>
    public void Ended(CoreInput.TimedEnded ended, Instant now)
    {
        if (parts.Records.Charter is not null && parts.Timed.Ended(ended)) parts.Audits.Confirm(ended.Copy, now);
    }

    /// <summary>Restores the verdicts of an earlier run.</summary>
    public void Remember(CoreInput.AuditsRemembered kept)
    {
        parts.Audits.Restore(kept.Kept);
        if (!parts.Audits.Book.Failed.IsEmpty) parts.Views.Failed(parts.Audits.Book.Failed);
    }
}
