using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning;

/// <summary>
/// Consecutive slices of one model, <c>First</c> to <c>Last</c> inclusive, with the same planned action, urgency and
/// reason. <c>Bytes</c> is their total size on disk. <c>DueInMs</c> is the time until the first would be fetched.
/// </summary>
public sealed record PlannedSliceRange(
    ReplicationPlanAction Action, Hash256 Model, int First, int Last, RepairUrgency Urgency, long Bytes, long DueInMs,
    string Reason);

/// <summary>
/// Condenses a replication plan for display, so that a thousand model slices waiting for the same reason take one line.
/// Ranges are ordered by their earliest step in the plan.
/// </summary>
public static class ReplicationPlanSummariser
{
    /// <summary>Joins consecutive model slices with the same action, urgency and reason.</summary>
    public static ImmutableArray<PlannedSliceRange> Collapse(ReplicationPlan plan)
    {
        var steps = plan.Steps.Select((step, place) => (Step: step, Place: place))
            .OrderBy(s => s.Step.Model).ThenBy(s => s.Step.Slice).ToList();
        var ranges = new List<(PlannedSliceRange Range, int Place)>();
        foreach (var (step, place) in steps)
        {
            if (ranges.Count > 0 && Continues(ranges[^1].Range, step))
                ranges[^1] = (Extend(ranges[^1].Range, step), Math.Min(ranges[^1].Place, place));
            else
                ranges.Add((ToRange(step), place));
        }
        return [.. ranges.OrderBy(r => r.Place).Select(r => r.Range)];
    }

    private static PlannedSliceRange ToRange(ReplicationPlanStep step) => new(
        step.Action, step.Model, step.Slice, step.Slice, step.Urgency, step.Bytes, step.DueInMs, step.Reason);

    private static bool Continues(PlannedSliceRange range, ReplicationPlanStep step) =>
        range.Model == step.Model && range.Last + 1 == step.Slice && range.Action == step.Action
        && range.Urgency == step.Urgency && range.Reason == step.Reason;

    private static PlannedSliceRange Extend(PlannedSliceRange range, ReplicationPlanStep step) => range with
    {
        Last = step.Slice,
        Bytes = range.Bytes + step.Bytes,
        DueInMs = Math.Min(range.DueInMs, step.DueInMs),
    };
}
