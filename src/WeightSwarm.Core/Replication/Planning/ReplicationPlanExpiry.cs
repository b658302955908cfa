using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning;

/// <summary>
/// Computes how long a replication plan stays valid. With unchanged inputs, only time can change a plan: nodes and
/// volumes stay away for longer, new nodes become trusted, fetch announcements expire, and the plan's own delays
/// elapse.
/// </summary>
internal static class ReplicationPlanExpiry
{
    /// <summary>
    /// Returns the monotonic time until which the plan stays valid if the network view does not change; the current
    /// time if unknown.
    /// </summary>
    public static long GetValidUntilMs(SwarmView view, ReplicationPlan plan, Instant now)
    {
        var until = plan.ConsolidationDueMs ?? long.MaxValue;
        foreach (var step in plan.Steps)
        {
            if (step.Action == ReplicationPlanAction.Keep) continue;
            if (step.Action != ReplicationPlanAction.Blocked || plan.Room is not null) return now.MonotonicMs;
            // A small network has blocked steps for ever. Only their reasons age, as in "last seen 2 h ago".
            if (view.Find(step.Model)?.IsStoredOn(view.Self, step.Slice) != true)
                until = Math.Min(until, now.MonotonicMs + view.Policy.Timings.OnlineMs);
        }
        if (view.Models.Any(IsTimeDependent)) return now.MonotonicMs;
        until = Math.Min(until, GetNextUncheckedExpiryMs(view, now));
        foreach (var node in view.Nodes.Values)
        {
            if (node.IsAway) until = Math.Min(until, GetNextPresenceChangeMs(node, view.Policy.Timings, now));
            if (node.IsOnProbation(now)) until = Math.Min(until, node.ProbationEndMs!.Value);
        }
        return until;
    }

    /// <summary>
    /// Returns the monotonic time of the next planner pass, normally a minute away. It is earlier if an urgent fetch
    /// becomes due, an absent node stops counting as recently seen, or a cancelled fetch frees space in a small
    /// network. Passes are at least half of the shortest delay between two queued nodes (<c>LastCopy.StepMs</c>) apart.
    /// </summary>
    public static long GetNextPassMs(SwarmView view, ReplicationPlan plan, Instant now)
    {
        var timings = view.Policy.Timings;
        var (next, soonest) = (timings.PlanMs, timings.LastCopy.StepMs / 2);
        foreach (var step in plan.Steps)
        {
            var isUrgentWait = step.Action == ReplicationPlanAction.Wait && step.Urgency <= RepairUrgency.FewCopies;
            var freesSpace = step.Action == ReplicationPlanAction.Cancel && view.IsSmall;
            if (isUrgentWait || freesSpace) next = Math.Min(next, Math.Max(step.DueInMs, soonest));
        }
        foreach (var node in view.Nodes.Values)
            if (node.IsAway && timings.RecentMs + 1 - node.GetAwayMs(now) is > 0 and var inMs)
                next = Math.Min(next, Math.Max(inMs, soonest));
        return now.MonotonicMs + next;
    }

    /// <summary>
    /// Whether time alone can change a model's plan: some slices are unavailable, or a node has announced a fetch and
    /// does not yet hold that slice.
    /// </summary>
    private static bool IsTimeDependent(ModelView model) =>
        model.Holders.Any(holder => !holder.Unavailable.IsEmpty)
        || model.Claims.Any(claim => !model.IsStoredOn(claim.Node, claim.Slice));

    private static long GetNextPresenceChangeMs(NodeView node, TimingProfile timings, Instant now)
    {
        var next = GetNextCrossingMs(
            node.GetAwayMs(now),
            [timings.OnlineMs, timings.RecentMs, timings.GraceMs, timings.LostMs, node.UsualAbsenceMs], now);
        return node.Silence is not { } silence ? next
            : Math.Min(next, GetNextCrossingMs(now.UnixMs, [silence.GraceEndMs], now));
    }

    /// <summary>Returns when the next copy that awaits its first audit may stop counting as a fetch claim.</summary>
    private static long GetNextUncheckedExpiryMs(SwarmView view, Instant now)
    {
        var (timings, next) = (view.Policy.Timings, long.MaxValue);
        ReadOnlySpan<long> lifetimes =
            [timings.LastCopy.ClaimTtlMs, timings.FewCopies.ClaimTtlMs, timings.BelowTarget.ClaimTtlMs];
        foreach (var model in view.Models)
            foreach (var holder in model.Holders)
                if (holder.UncheckedSinceMs + view.AuditTurnsMs is { } startMs)
                    next = Math.Min(next, GetNextCrossingMs(now.MonotonicMs - startMs, lifetimes, now));
        return next;
    }

    /// <summary>Returns the monotonic time at which a value that grows with the clock exceeds its next limit.</summary>
    private static long GetNextCrossingMs(long valueMs, ReadOnlySpan<long> limits, Instant now)
    {
        var next = long.MaxValue;
        foreach (var limit in limits)
            if (valueMs <= limit)
                next = Math.Min(next, now.MonotonicMs + limit - valueMs + 1);
        return next;
    }
}
