using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Limits the rate of extra planner passes, to bound their CPU use. Deterministic code cannot time itself, so a pass's
/// cost is estimated from its numbers of slices, deficits and nodes. The constants are measurements from <c>tests/bench
/// planner</c>, rounded up.
/// </summary>
internal static class PlannerCpuThrottle
{
    private const long NanosecondsPerSlice = 2_000, NanosecondsPerDeficit = 3_000, NanosecondsPerCandidate = 7;

    // Passes take about 2 % of a processor.
    private const long GapPerCost = 50;

    /// <summary>
    /// Returns the minimum delay in milliseconds before an extra planner pass. It grows with the estimated CPU time
    /// that <paramref name="plan"/> took to compute, from one second up to the regular planning interval.
    /// </summary>
    public static long GetMinGapMs(SwarmView view, ReplicationPlan plan) => GetMinGapMs(
        view, view.Models.Sum(model => (long)model.Entry.Slices),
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
