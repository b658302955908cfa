using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.OriginChecks;

/// <summary>
/// A task concerning the URL that a model came from. <c>Own</c> is the result of this node's last published check of
/// it, or null. If <c>IsCheck</c>, check the URL again; otherwise republish <c>Own</c> before it expires.
/// </summary>
public sealed record OriginCheckTask(
    ModelView Model, OriginLocation Place, OriginCheckResult? Own, bool IsCheck);

/// <summary>
/// Schedules this node's checks that its models' download origins still work. A model's holders are ranked by a hash,
/// and the first three that publish results are its checkers. If one of them stops publishing, the next holder takes
/// over. The time of the last check is in the published result, so it survives a restart.
/// </summary>
public sealed class OriginCheckScheduler
{
    private readonly SortedDictionary<Hash256, ModelCheckSchedule> _watches = [];

    /// <summary>The schedule for checking the URL that one stored model came from.</summary>
    private sealed class ModelCheckSchedule(Hash256 score)
    {
        /// <summary>This node's hash for the model. The holders with the lowest hashes do the checking.</summary>
        public Hash256 Score => score;
        /// <summary>Caches whether the model's URL is known, for this catalogue entry and policy.</summary>
        public (CatalogueEntry? Entry, ReplicationPolicy? Policy, bool Exists) Origin { get; set; }
        /// <summary>Earliest monotonic time of the next check; null for no limit.</summary>
        public long? NotBeforeMs { get; set; }
        /// <summary>When this node last published a check's result (monotonic); null if not since startup.</summary>
        public long? ReportedMs { get; set; }
    }

    /// <summary>
    /// Returns the most overdue task (checking a download URL or republishing a result), or null if none is due.
    /// Advances the schedule as if the task had been done.
    /// </summary>
    public OriginCheckTask? TakeNextTask(SwarmView view, Instant now)
    {
        var (first, firstMs, isCheck) = ((ModelView?)null, now.MonotonicMs + 1, false);
        var held = 0;
        foreach (var model in view.Watched)
        {
            if (!IsHeld(view, model)) continue;
            held++;
            if (FindWatch(view, model) is not { } watch) continue;
            var own = FindOwnResult(view, model);
            var checkMs = GetCheckDueMs(view, model, watch, own, now);
            var dueMs = own is null ? checkMs : Math.Min(checkMs, GetReportDueMs(watch, view.Policy.Timings));
            if (dueMs < firstMs) (first, firstMs, isCheck) = (model, dueMs, checkMs <= now.MonotonicMs);
        }
        // Every held model has a watch, so any others belong to models that were released or withdrawn.
        if (_watches.Count > held) ForgetUnheld(view);
        if (first is null) return null;
        var taken = _watches[first.Entry.ModelId];
        taken.ReportedMs = now.MonotonicMs;
        if (isCheck) taken.NotBeforeMs = now.MonotonicMs + view.Policy.Timings.OriginStepMs;
        return new OriginCheckTask(
            first, OriginLocation.FromEntry(first.Entry, view.Policy)!, FindOwnResult(view, first), isCheck);
    }

    /// <summary>
    /// Handles the result of checking a model's origin URL and returns the finding to publish, or null.
    /// <paramref name="state"/> is <see cref="OriginStatus.Unknown"/> if this node could not perform the check.
    /// </summary>
    public OriginCheckResult? OnChecked(
        OriginCheckTask task, OriginStatus state, string detail, TimingProfile timings, Instant now)
    {
        // An unreachable origin does not override an earlier finding such as a deletion.
        if (state == OriginStatus.Unknown || state == OriginStatus.Unreachable && task.Own?.State > state)
        {
            if (_watches.TryGetValue(task.Model.Entry.ModelId, out var watch))
                watch.NotBeforeMs = now.MonotonicMs + GetRetryDelayMs(timings);
            return task.Own;
        }
        var before = task.Own?.State == state ? task.Own : task.Model.Origin.Verdict;
        var sinceMs = before?.State == state ? Math.Min(before.SinceMs, now.UnixMs) : now.UnixMs;
        return new OriginCheckResult(state, detail, sinceMs, now.UnixMs);
    }

    private void ForgetUnheld(SwarmView view)
    {
        var held = view.Watched.Where(model => IsHeld(view, model)).Select(model => model.Entry.ModelId);
        foreach (var id in _watches.Keys.Except(held).ToList()) _watches.Remove(id);
    }

    /// <summary>
    /// Returns the schedule for checking a model's origin. If the model has no origin, or enough other nodes check it,
    /// clears the schedule's times and returns null.
    /// </summary>
    private ModelCheckSchedule? FindWatch(SwarmView view, ModelView model)
    {
        var (entry, watchers) = (model.Entry, model.Origin.Watchers);
        if (!_watches.TryGetValue(entry.ModelId, out var watch))
            _watches[entry.ModelId] = watch =
                new ModelCheckSchedule(OriginAvailabilityVerdict.ComputeScore(entry.ModelId, view.Self));
        if (!ReferenceEquals(watch.Origin.Entry, entry) || !ReferenceEquals(watch.Origin.Policy, view.Policy))
            watch.Origin = (entry, view.Policy, OriginLocation.FromEntry(entry, view.Policy) is not null);
        if (watch.Origin.Exists && (watchers.Length < OriginAvailabilityVerdict.MaxWatchers
            || FindOwnResult(view, model) is not null
            || watch.Score.CompareTo(OriginAvailabilityVerdict.ComputeScore(entry.ModelId, watchers[^1].Node)) <= 0))
            return watch;
        watch.NotBeforeMs = watch.ReportedMs = null;
        return null;
    }

    private static bool IsHeld(SwarmView view, ModelView model)
    {
        foreach (var holder in model.Holders)
            if (holder.Node == view.Self)
                return !holder.Verified.IsEmpty;
        return false;
    }

    private static OriginCheckResult? FindOwnResult(SwarmView view, ModelView model)
    {
        foreach (var watcher in model.Origin.Watchers)
            if (watcher.Node == view.Self)
                return watcher.Finding;
        return null;
    }

    private static long GetCheckDueMs(
        SwarmView view, ModelView model, ModelCheckSchedule watch, OriginCheckResult? own, Instant now)
    {
        var (id, timings) = (model.Entry.ModelId, view.Policy.Timings);
        if (own is null && watch.NotBeforeMs is { } turnMs) return turnMs;
        var random = new SplitMix64(watch.Score.Prefix ^ (ulong)(own?.CheckedMs ?? 0));
        if (own is null)
        {
            var place = model.Holders.Count(
                holder => OriginAvailabilityVerdict.ComputeScore(id, holder.Node).CompareTo(watch.Score) < 0);
            watch.NotBeforeMs = now.MonotonicMs + place * timings.OriginStepMs + random.NextBelow(timings.OriginStepMs);
            return watch.NotBeforeMs.Value;
        }
        var isContradicted = model.Origin.Watchers.Any(
            other => other.Finding.State != own.State && other.Finding.SinceMs > own.CheckedMs);
        var periodMs = isContradicted ? timings.OriginStepMs
            : own.State == OriginStatus.Unreachable ? GetRetryDelayMs(timings) : timings.OriginCheckMs;
        // Jitter by a seventh either way, so that models added together are not always checked together.
        var dueUnixMs = own.CheckedMs + periodMs * 6 / 7 + random.NextBelow(periodMs * 2 / 7);
        return Math.Max(now.MonotonicMs + dueUnixMs - now.UnixMs, watch.NotBeforeMs ?? long.MinValue);
    }

    // The view does not show the remaining lease of an earlier run's report, so republish it now.
    private static long GetReportDueMs(ModelCheckSchedule watch, TimingProfile timings) =>
        watch.ReportedMs + timings.LeaseTtlMs / 2 ?? long.MinValue;

    private static long GetRetryDelayMs(TimingProfile timings) => timings.OriginCheckMs / 7;
}
