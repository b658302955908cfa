using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>The period in which a member has left this node's audits unanswered. Times are Unix milliseconds.</summary>
/// <param name="SinceMs">When the first audit went unanswered.</param>
/// <param name="ProvedMs">When the member was last known to serve.</param>
/// <param name="GraceEndMs">The end of a grace period that started at <paramref name="ProvedMs"/>.</param>
public sealed record AuditSilence(long SinceMs, long ProvedMs, long GraceEndMs)
{
    /// <summary>
    /// Returns how long the member counts as away, at least 1 ms. It stopped serving at some time between its last
    /// proof and the first unanswered audit. The short waits start at the later time, so that they cause no needless
    /// repair. The grace period starts at the earlier one, so that silence never counts for longer than absence.
    /// </summary>
    public long GetAwayMs(Instant now) =>
        Math.Max(1, Math.Abs(now.UnixMs - (now.UnixMs > GraceEndMs ? ProvedMs : SinceMs)));
}
