using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>When a receiver is told, all in milliseconds.</summary>
/// <param name="SettleMs">What is wrong for less than this is not told.</param>
/// <param name="GapMs">Between two messages at least; more, up to sixteen times this, while they follow each other. And
/// for so long something must be gone to be over.</param>
/// <param name="DayMs">What keeps coming back must be gone for up to this to be over.</param>
internal sealed record NoticeTimes(long SettleMs, long GapMs, long DayMs)
{
    /// <summary>While messages follow each other, the gap grows to this.</summary>
    public long LongestGapMs => 16 * GapMs;

    /// <summary>But what puts copies in danger waits no longer than this; and after so long without an answer a
    /// receiver counts as one that cannot be told.</summary>
    public long PatienceMs => 4 * GapMs;

    /// <summary>What puts copies in danger is told again this often. After this time nobody remembers that something
    /// was wrong.</summary>
    public long WeekMs => 7 * DayMs;

    /// <summary>Of a network: in a real one 5 minutes, 15 minutes and a day.</summary>
    public static NoticeTimes Of(Pace pace) => new(pace.StartupQuietMs, pace.OnlineMs, pace.LeaseRenewMs);
}
