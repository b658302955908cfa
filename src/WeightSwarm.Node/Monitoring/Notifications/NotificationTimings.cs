using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Notification timings, in milliseconds.</summary>
/// <param name="SettleMs">Problems that last less than this are not reported.</param>
/// <param name="GapMs">Minimum gap between messages; it grows up to sixteenfold while messages keep coming. Also how
/// long a problem must be absent to count as resolved.</param>
/// <param name="DayMs">Maximum time a recurring problem must be absent to count as resolved.</param>
internal sealed record NotificationTimings(long SettleMs, long GapMs, long DayMs)
{
    public long MaxGapMs => 16 * GapMs;

    /// <summary>
    /// Maximum delay before sending an alert that replicas are at risk. Also how long deliveries must fail before the
    /// receiver is reported as unreachable.
    /// </summary>
    public long TimeoutMs => 4 * GapMs;

    /// <summary>Interval at which danger alerts repeat, and after which resolved problems are forgotten.</summary>
    public long WeekMs => 7 * DayMs;

    /// <summary>
    /// Derives the notification timings from a timing profile. In production, problems must last 5 minutes, messages
    /// are 15 minutes apart, and a recurring problem counts as resolved after a day at most.
    /// </summary>
    public static NotificationTimings FromTimings(TimingProfile timings) =>
        new(timings.StartupQuietMs, timings.OnlineMs, timings.LeaseRenewMs);
}
