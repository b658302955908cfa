using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// Decides which alerts to send to a notification receiver, and when; has no side effects. There is no queue: each
/// message is the difference between what was last sent and the current state. A burst therefore becomes one message, a
/// restart repeats nothing, and an undelivered alert is included in the next attempt unless it has been resolved.
/// </summary>
internal static class NotificationScheduler
{
    /// <summary>
    /// Returns the new and resolved alerts that should be sent to a recipient now; null if there are none.
    /// <paramref name="present"/> must be ordered worst first. Only a message that was as bad delays a danger.
    /// <paramref name="monotonicMs"/> is the current time on the clock that <paramref name="tracker"/> uses;
    /// <paramref name="nowMs"/> is Unix time.
    /// </summary>
    public static AlertChanges? GetDueChanges(
        NotificationHistory history, IReadOnlyList<Alert> present, AlertTracker tracker, NotificationTimings timings,
        long monotonicMs, long nowMs)
    {
        var before = history.Diagnostics.ToDictionary(diagnostic => (diagnostic.Name, diagnostic.About));
        var unsent = present.Where(alert => !alert.IsDeferred && (IsNews(alert) || HasChangedStage(alert))).ToList();
        var raised = unsent.FindAll(alert => timings.SettleMs <= (IsNews(alert)
            ? tracker.GetDurationMs(alert.Key, monotonicMs) : tracker.GetStageDurationMs(alert.Key, monotonicMs)));
        var presentKeys = present.Select(alert => alert.Key).ToHashSet();
        var absent = before.Where(sent => sent.Value.ResolvedMs == 0 && !presentKeys.Contains(sent.Key)).ToList();
        var resolved = absent.Where(sent => tracker.GetAbsenceMs(sent.Key, monotonicMs)
            >= GetQuietPeriodMs(sent.Value.Occurrences, timings)).Select(sent => sent.Value).ToList();
        if (raised.Count + resolved.Count == 0) return null;

        var hasDanger = raised is [var worst, ..] && IsDanger(worst);
        // A danger that has yet to settle leads the next message, instead of following one about something less.
        if (!hasDanger && unsent.Exists(IsDanger)) return null;
        var (sentMs, gapMs) = hasDanger
            ? (GetLastSentAsBadMs(raised[0].Rank), Math.Min(history.GapMs, timings.TimeoutMs))
            : (history.SentMs, history.GapMs);
        // A clock that was set back must not suppress notifications.
        if (nowMs >= sentMs && nowMs - sentMs < gapMs) return null;
        return new AlertChanges(
            [.. raised], [.. resolved], present.Count - raised.Count + absent.Count - resolved.Count);

        bool IsNews(Alert alert) => ShouldRaise(alert, before.GetValueOrDefault(alert.Key), timings, nowMs);

        // The recovery of a lost model is sent too, so that the last message is true and a second loss is news.
        bool HasChangedStage(Alert alert) => HasWorsened(alert)
            || (!alert.IsEscalated && before[alert.Key].Text == alert.DescribeItem(ModelRiskMessages.Lost));

        bool HasWorsened(Alert alert) => before.TryGetValue(alert.Key, out var sent) && (alert.IsEscalated
            ? sent.Text != alert.Text
            : IsDanger(alert) && sent.Text == alert.DescribeItem(ModelRiskMessages.FirstCopy));

        long GetLastSentAsBadMs(int rank) => before.Keys.Except(raised.Where(HasWorsened).Select(alert => alert.Key))
            .Where(key => tracker.GetRank(key) >= rank).Select(key => before[key].NotifiedMs).DefaultIfEmpty().Max();
    }

    public static NotificationHistory RecordDelivery(
        NotificationHistory history, AlertChanges changes, NotificationTimings timings, long nowMs)
    {
        var diagnostics = history.Diagnostics.Where(
            diagnostic => diagnostic.ResolvedMs == 0 || nowMs - diagnostic.ResolvedMs < timings.WeekMs)
            .ToDictionary(diagnostic => (diagnostic.Name, diagnostic.About));
        foreach (var alert in changes.Raised)
        {
            var before = diagnostics.GetValueOrDefault(alert.Key);
            var timesSent = before is null ? 1 : before.ResolvedMs == 0 ? before.Occurrences : before.Occurrences + 1;
            diagnostics[alert.Key] = new ProblemNotification(
                alert.Diagnostic.Kind.Name, alert.About, alert.Text, nowMs, timesSent, ResolvedMs: 0);
        }
        foreach (var diagnostic in changes.Resolved)
            diagnostics[(diagnostic.Name, diagnostic.About)] = diagnostic with { ResolvedMs = nowMs };
        var wasQuiet = nowMs - history.SentMs > 4 * history.GapMs;
        return new NotificationHistory(
            nowMs, wasQuiet ? timings.GapMs : Math.Min(2 * history.GapMs, timings.MaxGapMs), [.. diagnostics.Values]);
    }

    private static bool ShouldRaise(
        Alert alert, ProblemNotification? before, NotificationTimings timings, long nowMs) =>
        before is null || before.ResolvedMs > 0
            || (IsDanger(alert) && Math.Abs(nowMs - before.NotifiedMs) >= timings.WeekMs);

    private static bool IsDanger(Alert alert) => alert.Diagnostic.Kind.Severity == Severity.Danger;

    /// <summary>Returns how long an alert must be absent to count as resolved; longer each time it recurs.</summary>
    private static long GetQuietPeriodMs(int timesSent, NotificationTimings timings) =>
        Backoff.Compute(timings.GapMs, 2 * (timesSent - 1), timings.DayMs);
}
