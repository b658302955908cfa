using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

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
/// <remarks>
/// A node that suspects a change checks in its next round, even if it is no checker. If it reports one, the checkers
/// look again, and their majority decides as usual.
/// </remarks>
public sealed class OriginCheckScheduler
{
    // Each is about four times the rate needed, so that a machine that is on for six hours a day keeps up.
    private const int ModelsPerReport = 500, ModelsPerCheck = 2_500;

    // The longest that one slow check delays the next round.
    private const int MaxPeriodsPerRound = 16;

    // A deleted lab of 100 models takes 20 minutes, within the limits of the hub and of gossip.
    private const int MaxUrgentChecks = 5;

    private readonly SortedDictionary<Hash256, ModelCheckSchedule> _watches = [];

    // The monotonic time of each suspected model's next check; long.MaxValue once the origin has responded.
    private readonly SortedDictionary<Hash256, long> _suspectDueMs = [];
    private long? _lastRoundMs;

    /// <summary>The schedule for checking the URL that one stored model came from.</summary>
    private sealed class ModelCheckSchedule(Hash256 score)
    {
        /// <summary>This node's hash for the model. The holders with the lowest hashes do the checking.</summary>
        public Hash256 Score => score;
        /// <summary>Caches whether the model's URL is known, for this catalogue entry and policy.</summary>
        public (CatalogueEntry? Entry, ReplicationPolicy? Policy, bool Exists) Origin { get; set; }
        /// <summary>Earliest monotonic time of the next check; null for no limit.</summary>
        public long? NotBeforeMs { get; set; }
        /// <summary>When this node last published a check's result (monotonic); null if unknown.</summary>
        public long? ReportedMs { get; set; }
    }

    /// <summary>Takes the age of this node's reports from its records, so that a restart renews none early.</summary>
    public void Restore(IEnumerable<Record> own, Instant now)
    {
        foreach (var report in own.Where(one => one is { Kind: RecordKind.OriginReport, Subject.Length: Hash256.Size }))
        {
            var model = RecordBodyCodec.GetModel(report);
            _watches[model] = new(OriginAvailabilityVerdict.ComputeScore(model, report.Author))
            {
                ReportedMs = now.MonotonicMs - Math.Max(0, now.UnixMs - report.IssuedMs),
            };
        }
    }

    /// <summary>
    /// Returns the most overdue tasks (checking a download URL or republishing a result), as many as may be done in
    /// one round. Call it every <see cref="TimingProfile.PlanMs"/>. Advances the schedule as if they had been done.
    /// </summary>
    /// <param name="view">The network.</param>
    /// <param name="now">The time of the round.</param>
    /// <param name="suspects">
    /// The models that other work has found missing at their origins. Each is checked once while it stays in this set.
    /// </param>
    public IReadOnlyList<OriginCheckTask> TakeTasks(SwarmView view, Instant now, IReadOnlySet<Hash256>? suspects = null)
    {
        var (due, watched) = FindDue(view, now);
        var urgent = TakeUrgentChecks(view, now, suspects ?? ImmutableSortedSet<Hash256>.Empty);
        var timings = view.Policy.Timings;
        var periods = Math.Clamp((now.MonotonicMs - _lastRoundMs ?? 0) / timings.PlanMs, 1, MaxPeriodsPerRound);
        _lastRoundMs = now.MonotonicMs;
        var (reports, checks) = (1 + periods * (watched / ModelsPerReport), 1 + watched / ModelsPerCheck);
        List<OriginCheckTask> tasks = [];
        while (tasks.Count < reports && due.TryDequeue(out var model, out _))
        {
            var (watch, own) = (_watches[model.Entry.ModelId], FindOwnResult(view, model));
            var isCheck = checks > 0 && GetCheckDueMs(view, model, watch, own, now) <= now.MonotonicMs;
            var isReportDue = own is not null && GetReportDueMs(watch, timings) <= now.MonotonicMs;
            if (!isCheck && !isReportDue) continue;
            watch.ReportedMs = now.MonotonicMs;
            if (isCheck) (watch.NotBeforeMs, checks) = (now.MonotonicMs + timings.OriginStepMs, checks - 1);
            tasks.Add(new(model, OriginLocation.FromEntry(model.Entry, view.Policy)!, own, isCheck));
        }
        return [.. urgent, .. tasks];
    }

    /// <summary>Takes the checks of suspected models, and then those that another node's report has made due.</summary>
    private List<OriginCheckTask> TakeUrgentChecks(SwarmView view, Instant now, IReadOnlySet<Hash256> suspects)
    {
        foreach (var id in _suspectDueMs.Keys.Except(suspects).ToList()) _suspectDueMs.Remove(id);
        var candidates = view.Models.Where(IsSuspectDue).Concat(view.Models.Where(IsConfirmationDue));
        var retryMs = now.MonotonicMs + view.Policy.Timings.OriginStepMs;
        List<OriginCheckTask> tasks = [];
        foreach (var model in candidates.DistinctBy(model => model.Entry.ModelId))
        {
            var id = model.Entry.ModelId;
            if (OriginLocation.FromEntry(model.Entry, view.Policy) is not { } place) continue;
            if (suspects.Contains(id)) _suspectDueMs[id] = retryMs;
            if (_watches.TryGetValue(id, out var watch))
                (watch.NotBeforeMs, watch.ReportedMs) = (retryMs, now.MonotonicMs);
            tasks.Add(new(model, place, FindOwnResult(view, model), IsCheck: true));
            if (tasks.Count == MaxUrgentChecks) break;
        }
        return tasks;

        bool IsSuspectDue(ModelView model) => suspects.Contains(model.Entry.ModelId) && !model.Origin.HasVanished
            && _suspectDueMs.GetValueOrDefault(model.Entry.ModelId, long.MinValue) <= now.MonotonicMs;

        bool IsConfirmationDue(ModelView model) =>
            FindOwnResult(view, model) is { } own && model.Origin.Contradicts(own)
            && _watches.TryGetValue(model.Entry.ModelId, out var watch)
            && GetCheckDueMs(view, model, watch, own, now) <= now.MonotonicMs;
    }

    private (PriorityQueue<ModelView, long> Due, int Watched) FindDue(SwarmView view, Instant now)
    {
        var due = new PriorityQueue<ModelView, long>();
        var (held, watched) = (0, 0);
        foreach (var model in view.Models)
        {
            if (!IsHeld(view, model)) continue;
            held++;
            if (FindWatch(view, model) is not { } watch) continue;
            watched++;
            var own = FindOwnResult(view, model);
            var checkMs = GetCheckDueMs(view, model, watch, own, now);
            var dueMs = own is null ? checkMs : Math.Min(checkMs, GetReportDueMs(watch, view.Policy.Timings));
            if (dueMs <= now.MonotonicMs) due.Enqueue(model, dueMs);
        }
        // Every held model has a watch, so any others belong to models that were released or withdrawn.
        if (_watches.Count > held) ForgetUnheld(view);
        return (due, watched);
    }

    /// <summary>
    /// Handles the result of checking a model's origin URL and returns the finding to publish, or null.
    /// <paramref name="state"/> is <see cref="OriginStatus.Unknown"/> if this node could not perform the check.
    /// </summary>
    public OriginCheckResult? OnChecked(
        OriginCheckTask task, OriginStatus state, string detail, TimingProfile timings, Instant now)
    {
        var hasResponded = state is not (OriginStatus.Unknown or OriginStatus.Unreachable);
        if (hasResponded && _suspectDueMs.ContainsKey(task.Model.Entry.ModelId))
            _suspectDueMs[task.Model.Entry.ModelId] = long.MaxValue;
        // An unreachable origin does not override an earlier finding such as a deletion.
        var keepsEarlierFinding = state == OriginStatus.Unreachable && task.Own?.State > state;
        if (state == OriginStatus.Unknown || keepsEarlierFinding)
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
        var held = view.Models.Where(model => IsHeld(view, model)).Select(model => model.Entry.ModelId);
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
        if (watch.Origin.Exists)
        {
            var hasVacancy = watchers.Length < OriginAvailabilityVerdict.MaxWatchers;
            if (hasVacancy || FindOwnResult(view, model) is not null) return watch;
            var lastWatcherScore = OriginAvailabilityVerdict.ComputeScore(entry.ModelId, watchers[^1].Node);
            if (watch.Score.CompareTo(lastWatcherScore) <= 0) return watch;
        }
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
        var periodMs = model.Origin.Contradicts(own) ? timings.OriginStepMs
            : own.State == OriginStatus.Unreachable ? GetRetryDelayMs(timings) : timings.OriginCheckMs;
        // Jitter by a seventh either way, so that models added together are not always checked together.
        var dueUnixMs = own.CheckedMs + periodMs * 6 / 7 + random.NextBelow(periodMs * 2 / 7);
        return Math.Max(now.MonotonicMs + dueUnixMs - now.UnixMs, watch.NotBeforeMs ?? long.MinValue);
    }

    // The view does not show a report's remaining lease, so one of unknown age is republished now.
    private static long GetReportDueMs(ModelCheckSchedule watch, TimingProfile timings) =>
        watch.ReportedMs + timings.LeaseTtlMs / 2 ?? long.MinValue;

    private static long GetRetryDelayMs(TimingProfile timings) => timings.OriginCheckMs / 7;
}
