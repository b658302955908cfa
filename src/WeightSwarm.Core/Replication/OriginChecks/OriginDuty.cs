using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.OriginChecks;

/// <summary>What a watcher has to do for one model.</summary>
/// <param name="Model">The model.</param>
/// <param name="Place">Where it came from.</param>
/// <param name="Own">What this node has reported; null for nothing.</param>
/// <param name="IsLook">True: look at the origin. False: report the same again, before its lease is over.</param>
public sealed record OriginTask(ModelView Model, OriginPlace Place, OriginFinding? Own, bool IsLook);

/// <summary>
/// When this node looks at which origin. A holder watches unless three that come before it in the draw report: so the
/// next one steps in for a holder that is away, may not look, or runs a version that does not. The time of the last
/// look stands in the report, and so outlives a restart.
/// </summary>
public sealed class OriginDuty
{
    // By model; monotonic milliseconds.
    private readonly SortedDictionary<Hash256, long> _notBeforeMs = [], _reportedMs = [];

    /// <summary>What has been due for longest; null while nothing is. It counts as done from now on.</summary>
    public OriginTask? Next(SwarmView view, Instant now)
    {
        var (task, firstMs) = ((OriginTask?)null, now.MonotonicMs + 1);
        foreach (var model in view.Watched)
        {
            var id = model.Entry.ModelId;
            if (!IsWatcher(view, model) || OriginPlace.Of(model.Entry, view.Policy) is not { } place)
            {
                _notBeforeMs.Remove(id);
                _reportedMs.Remove(id);
                continue;
            }
            var own = model.Origin.Watchers.FirstOrDefault(watcher => watcher.Node == view.Self)?.Finding;
            var lookMs = LookDueMs(view, model, own, now);
            var dueMs = own is null ? lookMs : Math.Min(lookMs, ReportDueMs(id, view.Policy.Pace));
            if (dueMs < firstMs) (task, firstMs) = (new(model, place, own, lookMs <= now.MonotonicMs), dueMs);
        }
        if (task is null) return null;
        _reportedMs[task.Model.Entry.ModelId] = now.MonotonicMs;
        if (task.IsLook) _notBeforeMs[task.Model.Entry.ModelId] = now.MonotonicMs + view.Policy.Pace.OriginStepMs;
        return task;
    }

    /// <summary>A look has ended; answers what to report, null for nothing.</summary>
    /// <param name="task">The look.</param>
    /// <param name="state"><see cref="OriginState.Unknown"/> where this node could not look.</param>
    /// <param name="detail">See <see cref="OriginFinding.Detail"/>.</param>
    /// <param name="pace">The timers.</param>
    /// <param name="now">The time.</param>
    public OriginFinding? Seen(OriginTask task, OriginState state, string detail, Pace pace, Instant now)
    {
        // Silence does not take back that a model was deleted.
        if (state == OriginState.Unknown || state == OriginState.Unreachable && task.Own?.State > state)
        {
            _notBeforeMs[task.Model.Entry.ModelId] = now.MonotonicMs + RetryMs(pace);
            return task.Own;
        }
        var before = task.Own?.State == state ? task.Own : task.Model.Origin.Verdict;
        var sinceMs = before?.State == state ? Math.Min(before.SinceMs, now.UnixMs) : now.UnixMs;
        return new OriginFinding(state, detail, sinceMs, now.UnixMs);
    }

    private static bool IsWatcher(SwarmView view, ModelView model)
    {
        if (!model.Holders.Any(holder => holder.Node == view.Self && !holder.Verified.IsEmpty)) return false;
        var (id, watchers) = (model.Entry.ModelId, model.Origin.Watchers);
        return watchers.Length < OriginView.MaxWatchers
            || OriginView.LotOf(id, view.Self).CompareTo(OriginView.LotOf(id, watchers[^1].Node)) <= 0;
    }

    private long LookDueMs(SwarmView view, ModelView model, OriginFinding? own, Instant now)
    {
        var (id, pace) = (model.Entry.ModelId, view.Policy.Pace);
        var lot = OriginView.LotOf(id, view.Self);
        var dice = new SplitMix64(lot.Prefix ^ (ulong)(own?.LookedMs ?? 0));
        if (own is null)
        {
            if (_notBeforeMs.TryGetValue(id, out var turnMs)) return turnMs;
            var place = model.Holders.Count(holder => OriginView.LotOf(id, holder.Node).CompareTo(lot) < 0);
            return _notBeforeMs[id] = now.MonotonicMs + place * pace.OriginStepMs + dice.Below(pace.OriginStepMs);
        }
        var isContradicted = model.Origin.Watchers.Any(
            other => other.Finding.State != own.State && other.Finding.SinceMs > own.LookedMs);
        var periodMs = isContradicted ? pace.OriginStepMs
            : own.State == OriginState.Unreachable ? RetryMs(pace) : pace.OriginLookMs;
        // A seventh sooner or later, so that what was added in one evening is not looked at in one hour for ever.
        var dueUnixMs = own.LookedMs + periodMs * 6 / 7 + dice.Below(periodMs * 2 / 7);
        return Math.Max(now.MonotonicMs + dueUnixMs - now.UnixMs, _notBeforeMs.GetValueOrDefault(id, long.MinValue));
    }

    // How much is left of the lease of an earlier run's report the view does not say.
    private long ReportDueMs(Hash256 model, Pace pace) =>
        _reportedMs.TryGetValue(model, out var atMs) ? atMs + pace.LeaseTtlMs / 2 : long.MinValue;

    private static long RetryMs(Pace pace) => pace.OriginLookMs / 7;
}
