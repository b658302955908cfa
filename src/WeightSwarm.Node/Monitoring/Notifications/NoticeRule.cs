using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// Decides what to send to a receiver, and when. There is no queue: each message is the difference between what was
/// last sent and the current state. A burst therefore becomes one message, a restart repeats nothing, and an
/// undelivered alert is included in the next attempt unless it has been resolved. Pure.
/// </summary>
internal static class NoticeRule
{
    /// <summary>Returns the changes to send now; null if there are none.</summary>
    /// <param name="told">What has already been sent to the receiver.</param>
    /// <param name="present">All current alerts.</param>
    /// <param name="seen">When each alert was first and last seen.</param>
    /// <param name="times">The notification timings.</param>
    /// <param name="monotonicMs">The current time on the clock used by <paramref name="seen"/>.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    public static News? Due(
        Told told, IReadOnlyList<Matter> present, Sightings seen, NoticeTimes times, long monotonicMs, long nowMs)
    {
        var before = told.Troubles.ToDictionary(trouble => (trouble.Name, trouble.About));
        var begun = present.Where(matter => seen.LastedMs(matter.Key, monotonicMs) >= times.SettleMs
            && IsNews(matter, before.GetValueOrDefault(matter.Key), times, nowMs)).ToList();
        var there = present.Select(matter => matter.Key).ToHashSet();
        var over = told.Troubles.Where(trouble => trouble.OverMs == 0 && !there.Contains((trouble.Name, trouble.About))
            && seen.GoneMs((trouble.Name, trouble.About), monotonicMs) >= CalmMs(trouble.Times, times)).ToList();
        if (begun.Count + over.Count == 0) return null;
        var gap = begun.Exists(matter => matter.Trouble.Kind.Gravity == Gravity.Danger)
            ? Math.Min(told.GapMs, times.PatienceMs) : told.GapMs;
        // A clock that was set back must not suppress notifications.
        if (nowMs >= told.SentMs && nowMs - told.SentMs < gap) return null;
        return new News([.. begun], [.. over], present.Count(matter => !begun.Contains(matter)));
    }

    /// <summary>Returns the receiver's history after the changes have been delivered.</summary>
    public static Told After(Told told, News news, NoticeTimes times, long nowMs)
    {
        var troubles = told.Troubles.Where(trouble => trouble.OverMs == 0 || nowMs - trouble.OverMs < times.WeekMs)
            .ToDictionary(trouble => (trouble.Name, trouble.About));
        foreach (var matter in news.Begun)
        {
            var before = troubles.GetValueOrDefault(matter.Key);
            var timesTold = before is null ? 1 : before.OverMs == 0 ? before.Times : before.Times + 1;
            troubles[matter.Key] = new ToldTrouble(
                matter.Trouble.Kind.Name, matter.About, matter.Text, nowMs, timesTold, OverMs: 0);
        }
        foreach (var trouble in news.Over) troubles[(trouble.Name, trouble.About)] = trouble with { OverMs = nowMs };
        var wasCalm = nowMs - told.SentMs > 4 * told.GapMs;
        return new Told(
            nowMs, wasCalm ? times.GapMs : Math.Min(2 * told.GapMs, times.LongestGapMs), [.. troubles.Values]);
    }

    private static bool IsNews(Matter matter, ToldTrouble? before, NoticeTimes times, long nowMs) =>
        before is null || before.OverMs > 0
            || matter.Trouble.Kind.Gravity == Gravity.Danger && Math.Abs(nowMs - before.ToldMs) >= times.WeekMs;

    /// <summary>Returns how long an alert must be absent to count as resolved; longer each time it recurs.</summary>
    private static long CalmMs(int timesTold, NoticeTimes times) =>
        Math.Min(times.GapMs << Math.Min(2 * (timesTold - 1), 20), times.DayMs);
}
