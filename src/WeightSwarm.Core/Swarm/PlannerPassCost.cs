using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Limits how often events may start a planner pass. The core reads no clock, so the cost of a pass is estimated from
/// its size, with unit costs rounded up from <c>tests/bench planner</c>.
/// </summary>
internal static class PlannerPassCost
{
    private const long NanosecondsPerSlice = 2_000, NanosecondsPerDeficit = 3_000, NanosecondsPerCandidate = 7;

    // Passes take about 2 % of a processor.
    private const long GapPerCost = 50;

    /// <summary>
    /// Returns the time, in milliseconds, that must pass after this plan before an event may start another pass: from
    /// one second to the planning interval.
    /// </summary>
    public static long GetMinGapMs(SwarmView view, ReplicationPlan plan) => GetMinGapMs(
        view, view.Watched.Sum(model => (long)model.Entry.Slices),
        plan.Steps.Count(step => step.Action != ReplicationPlanAction.Keep));

    /// <inheritdoc cref="GetMinGapMs(SwarmView, ReplicationPlan)"/>
    public static long GetMinGapMs(SwarmView view, long slices, long deficits)
    {
        var cost = slices * NanosecondsPerSlice
            + deficits * (NanosecondsPerDeficit + view.Nodes.Count * NanosecondsPerCandidate);
        var timings = view.Policy.Timings;
        // Claims must have time to spread between passes, and a faster timing profile does not make the network faster.
        return Math.Min(Math.Max(cost * GapPerCost / 1_000_000, 2 * timings.GraftMs), timings.PlanMs);
    }
}
