using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Notification timings, in milliseconds.</summary>
/// <param name="SettleMs">Problems that last less than this are not reported.</param>
/// <param name="GapMs">Minimum gap between messages, unless the second is about a greater danger; it grows up to
/// sixteenfold while messages keep coming. Also how long a problem must be absent to count as resolved.</param>
/// <param name="DayMs">The longest that a recurring problem must be absent to count as resolved.</param>
internal sealed record NotificationTimings(long SettleMs, long GapMs, long DayMs)
{
    public long MaxGapMs => 16 * GapMs;

    /// <summary>
    /// The longest that a danger alert, or the retry of a failed delivery, is delayed. Deliveries that have failed for
    /// this long are reported as a problem.
    /// </summary>
    public long TimeoutMs => 4 * GapMs;

    /// <summary>Interval at which danger alerts repeat, and after which resolved problems are forgotten.</summary>
    public long WeekMs => 7 * DayMs;

    /// <summary>Derives the timings from a network's profile; in production, 5 minutes, 15 minutes and a day.</summary>
    public static NotificationTimings FromTimings(TimingProfile timings) =>
        new(timings.StartupQuietMs, timings.OnlineMs, timings.LeaseRenewMs);
}
