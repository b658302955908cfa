using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.OriginChecks;

/// <summary>
/// A task for one model's download URL. If <c>IsCheck</c>, checks that the URL still works; otherwise republishes the
/// last result before it expires. <c>Own</c> is this node's last published result, or null.
/// </summary>
public sealed record OriginCheckTask(
    ModelReplicationSnapshot Model, DownloadOriginLocation Place, DownloadOriginCheckResult? Own, bool IsCheck);

/// <summary>
/// Schedules this node's checks that its models' download URLs still work. Nodes that store a model are ranked, and
/// each checks it unless three higher-ranked ones already report on it. A node thus takes over from one that is offline
/// or cannot check. The time of the last check is in the published report, so it survives a restart.
/// </summary>
public sealed class OriginCheckScheduler
{
    // Monotonic times, by model.
    private readonly SortedDictionary<Hash256, long> _notBeforeMs = [], _reportedMs = [];

    /// <summary>Returns the most overdue task and marks it as done, or returns null if none is due.</summary>
    public OriginCheckTask? TakeNextTask(SwarmView view, Instant now)
    {
        var (task, firstMs) = ((OriginCheckTask?)null, now.MonotonicMs + 1);
        foreach (var model in view.Watched)
        {
            var id = model.Entry.ModelId;
            if (!IsWatcher(view, model) || DownloadOriginLocation.FromEntry(model.Entry, view.Policy) is not { } place)
            {
                _notBeforeMs.Remove(id);
                _reportedMs.Remove(id);
                continue;
            }
            var own = model.Origin.Watchers.FirstOrDefault(watcher => watcher.Node == view.Self)?.Finding;
            var checkMs = GetCheckDueMs(view, model, own, now);
            var dueMs = own is null ? checkMs : Math.Min(checkMs, GetReportDueMs(id, view.Policy.Timings));
            if (dueMs < firstMs) (task, firstMs) = (new(model, place, own, checkMs <= now.MonotonicMs), dueMs);
        }
        if (task is null) return null;
        _reportedMs[task.Model.Entry.ModelId] = now.MonotonicMs;
        if (task.IsCheck) _notBeforeMs[task.Model.Entry.ModelId] = now.MonotonicMs + view.Policy.Timings.OriginStepMs;
        return task;
    }

    /// <summary>
    /// Handles the result of checking a model's origin URL and returns the finding to publish, or null.
    /// <paramref name="state"/> is <see cref="DownloadOriginState.Unknown"/> if this node could not perform the check.
    /// </summary>
    public DownloadOriginCheckResult? OnChecked(
        OriginCheckTask task, DownloadOriginState state, string detail, Timings timings, Instant now)
    {
        // An unreachable origin does not override an earlier finding such as a deletion.
        if (state == DownloadOriginState.Unknown || state == DownloadOriginState.Unreachable && task.Own?.State > state)
        {
            _notBeforeMs[task.Model.Entry.ModelId] = now.MonotonicMs + GetRetryDelayMs(timings);
            return task.Own;
        }
        var before = task.Own?.State == state ? task.Own : task.Model.Origin.Verdict;
        var sinceMs = before?.State == state ? Math.Min(before.SinceMs, now.UnixMs) : now.UnixMs;
        return new DownloadOriginCheckResult(state, detail, sinceMs, now.UnixMs);
    }

    private static bool IsWatcher(SwarmView view, ModelReplicationSnapshot model)
    {
        if (!model.Holders.Any(holder => holder.Node == view.Self && !holder.Verified.IsEmpty)) return false;
        var (id, watchers) = (model.Entry.ModelId, model.Origin.Watchers);
        return watchers.Length < DownloadOriginVerdict.MaxWatchers
            || DownloadOriginVerdict.ComputeScore(id, view.Self)
                .CompareTo(DownloadOriginVerdict.ComputeScore(id, watchers[^1].Node)) <= 0;
    }

    private long GetCheckDueMs(
        SwarmView view, ModelReplicationSnapshot model, DownloadOriginCheckResult? own, Instant now)
    {
        var (id, timings) = (model.Entry.ModelId, view.Policy.Timings);
        var score = DownloadOriginVerdict.ComputeScore(id, view.Self);
        var random = new SplitMix64(score.Prefix ^ (ulong)(own?.CheckedMs ?? 0));
        if (own is null)
        {
            if (_notBeforeMs.TryGetValue(id, out var turnMs)) return turnMs;
            var place = model.Holders.Count(
                holder => DownloadOriginVerdict.ComputeScore(id, holder.Node).CompareTo(score) < 0);
            return _notBeforeMs[id] = now.MonotonicMs + place * timings.OriginStepMs +
                random.NextBelow(timings.OriginStepMs);
        }
        var isContradicted = model.Origin.Watchers.Any(
            other => other.Finding.State != own.State && other.Finding.SinceMs > own.CheckedMs);
        var periodMs = isContradicted ? timings.OriginStepMs
            : own.State == DownloadOriginState.Unreachable ? GetRetryDelayMs(timings) : timings.OriginCheckMs;
        // Jitter by a seventh either way, so that models added together are not always checked together.
        var dueUnixMs = own.CheckedMs + periodMs * 6 / 7 + random.NextBelow(periodMs * 2 / 7);
        return Math.Max(now.MonotonicMs + dueUnixMs - now.UnixMs, _notBeforeMs.GetValueOrDefault(id, long.MinValue));
    }

    // The view does not show the remaining lease of an earlier run's report, so republish it now.
    private long GetReportDueMs(Hash256 model, Timings timings) =>
        _reportedMs.TryGetValue(model, out var atMs) ? atMs + timings.LeaseTtlMs / 2 : long.MinValue;

    private static long GetRetryDelayMs(Timings timings) => timings.OriginCheckMs / 7;
}
