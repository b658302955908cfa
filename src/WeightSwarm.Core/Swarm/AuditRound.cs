using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>When this node asks others to prove what they say that they hold or fetch, and what comes of it.</summary>
internal sealed class AuditRound(SwarmParts parts)
{
    /// <summary>When (monotonic) a copy is to be audited or challenged next.</summary>
    public long NextDueMs => Math.Min(parts.Audits.NextDueMs, parts.Timed.NextDueMs);

    /// <summary>Asks whom it is time to ask, and publishes what has passed.</summary>
    /// <param name="planned">There is a new plan, and so a new view.</param>
    /// <param name="now">The time.</param>
    public void Update(bool planned, Instant now)
    {
        var pace = parts.Records.Pace;
        if (parts.Audits.Report(pace, now) is { } report)
            parts.Publisher.Publish(RecordKind.AuditReport, [], report, AuditReports.TtlMs(pace));
        parts.Progress.Update(pace, now);
        // Whoever just started, or slept, does not know yet what others have taken back meanwhile.
        if (parts.Trust.IsQuiet(now) || !planned && NextDueMs > now.MonotonicMs) return;
        var view = parts.View.Get();
        parts.Audits.Survey(view, now);
        parts.Audits.Update(view, now);
        parts.Timed.Update(view, now);
    }

    /// <summary>An audit ended.</summary>
    public void Ended(CoreInput.AuditEnded ended, Instant now)
    {
        if (parts.Records.Charter is null) return;
        var isStorm = parts.Replication.StormBreakerOpen || parts.Trust.IsQuiet(now);
        if (parts.Audits.Ended(ended, parts.View.Get(), isStorm, now)) parts.Views.Failed(parts.Audits.Book.Failed);
    }

    /// <summary>A timed challenge ended.</summary>
    public void Ended(CoreInput.TimedEnded ended, Instant now)
    {
        if (parts.Records.Charter is not null && parts.Timed.Ended(ended)) parts.Audits.Confirm(ended.Copy, now);
    }

    /// <summary>Takes over what an earlier run had found.</summary>
    public void Remember(CoreInput.AuditsRemembered kept)
    {
        parts.Audits.Restore(kept.Kept);
        if (!parts.Audits.Book.Failed.IsEmpty) parts.Views.Failed(parts.Audits.Book.Failed);
    }
}
