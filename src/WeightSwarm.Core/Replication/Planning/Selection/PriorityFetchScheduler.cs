using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Plans the fetches of pinned models, which do not queue behind other nodes and get free space before any repair.
/// Valid for one planner pass.
/// </summary>
internal sealed class PriorityFetchScheduler(
    LocalPlannerInput own, ConcurrentFetchLimiter limiter, TimingProfile timings)
{
    private readonly List<(ReplicationPlanStep Step, FetchSource Source)> _missing = [];
    private long _freeBytes = own.FreeBytes;

    /// <summary>Bytes that other fetches must leave free for the slices passed to <see cref="Add"/>.</summary>
    public long ReservedBytes { get; private set; }

    /// <summary>
    /// Adds a slice that this node must store, but neither has nor is fetching. <paramref name="score"/> is this node's
    /// rendezvous score for it. <paramref name="obstacle"/> is why it cannot be fetched, free space aside, or null.
    /// </summary>
    public void Add(
        CatalogueEntry model, int slice, RepairUrgency urgency, ulong score, string? obstacle, FetchSource source)
    {
        var bytes = model.GetSliceBytes(slice);
        if (obstacle is null && own.FreeBytesByModel.GetValueOrDefault(model.ModelId, long.MaxValue) < bytes)
            obstacle = SliceFetchScheduler.ModelTakesNoSlices;
        if (obstacle is null) ReservedBytes += bytes;
        var step = new ReplicationPlanStep(
            obstacle is null ? ReplicationPlanAction.Take : ReplicationPlanAction.Blocked, model.ModelId, slice,
            urgency < RepairUrgency.BelowTarget ? urgency : RepairUrgency.BelowTarget, bytes, score, 0, obstacle ?? "");
        _missing.Add((step, source));
    }

    /// <summary>
    /// Decides for the slices passed to <see cref="Add"/> whether to fetch them now: either for those that are likely
    /// to stall, which go after the repairs, or for the others. The caller must first count all running fetches against
    /// the fetch limits.
    /// </summary>
    public List<ReplicationPlanStep> Decide(bool likelyToStall)
    {
        List<ReplicationPlanStep> steps = [];
        foreach (var (wanted, source) in _missing.Where(missing => missing.Source.Stall != default == likelyToStall)
            .OrderBy(missing => missing.Source.Stall))
        {
            var step = wanted.Action == ReplicationPlanAction.Take ? Decide(wanted, source) : wanted;
            if (step.Action == ReplicationPlanAction.Take) _freeBytes -= step.Bytes;
            const string purpose = "pinned on this node";
            steps.Add(step with { Reason = step.Reason.Length == 0 ? purpose : $"{purpose}; {step.Reason}" });
        }
        return steps;
    }

    private ReplicationPlanStep Decide(ReplicationPlanStep take, FetchSource source)
    {
        if (_freeBytes < take.Bytes)
            return take with
            {
                Action = ReplicationPlanAction.Blocked,
                Reason = $"no space: the part needs {ByteSize.Format(take.Bytes)}, {ByteSize.Format(_freeBytes)} free",
            };
        var wait = own.HoldReason
            ?? (limiter.TryOpen(take.Bytes, take.Urgency, source) ? null : limiter.WaitReason);
        return wait is null ? take
            : take with { Action = ReplicationPlanAction.Wait, DueInMs = timings.PlanMs, Reason = wait };
    }
}
