using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// What a receiver is told, and when. There is no queue: each message is the difference between what it was told and
/// what is so now. So a storm becomes one message, a restart repeats nothing, and what could not be delivered is in the
/// next try, unless it is over by then. Pure.
/// </summary>
internal static class NoticeRule
{
    /// <summary>What is to be told now; null for nothing.</summary>
    /// <param name="told">What the receiver was told.</param>
    /// <param name="present">All that is wrong now.</param>
    /// <param name="seen">Since when.</param>
    /// <param name="times">How patient it is.</param>
    /// <param name="monotonicMs">The clock of <paramref name="seen"/>.</param>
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
        // A clock that was put back must not silence it.
        if (nowMs >= told.SentMs && nowMs - told.SentMs < gap) return null;
        return new News([.. begun], [.. over], present.Count(matter => !begun.Contains(matter)));
    }

    /// <summary>What the receiver has been told once the news were delivered.</summary>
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

    /// <summary>The more often it came back, the longer it must be gone.</summary>
    private static long CalmMs(int timesTold, NoticeTimes times) =>
        Math.Min(times.GapMs << Math.Min(2 * (timesTold - 1), 20), times.DayMs);
}
