using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>A sufficiently replicated model that this node stores only in part and could fetch more of.</summary>
/// <param name="Model">The model.</param>
/// <param name="Slice">The next slice to fetch.</param>
/// <param name="Score">The rendezvous score that this node would announce when fetching the slice.</param>
/// <param name="MissingBytes">Size of all the slices that this node lacks.</param>
internal sealed record PartialCopy(ModelReplicationSnapshot Model, int Slice, ulong Score, long MissingBytes);

/// <summary>
/// Fetches the rest of a partly stored model if <see cref="HolderRetentionRanking"/> selects this node to store all of
/// it. Partial copies on other nodes then become surplus, and those nodes delete them. Fetches one slice at a time,
/// only while there is nothing else to fetch, and at most <see cref="BytesPerStep"/> per lowest-urgency delay step (an
/// hour).
/// </summary>
internal sealed class PartialCopyCompleter
{
    /// <summary>Download budget in bytes per lowest-urgency delay step (an hour). It does not accumulate.</summary>
    public const long BytesPerStep = 1L << 30;

    private (Hash256 Model, int Slice)? _current;
    private long? _nextMs;

    /// <summary>When (monotonic) the next slice of a partial copy may be fetched; null if none is waiting.</summary>
    public long? DueMs { get; private set; }

    /// <summary>Whether this node is fetching a slice in order to complete its copy, rather than as a repair.</summary>
    public bool IsFetching(Hash256 model, int slice) => _current == (model, slice);

    /// <summary>
    /// Returns the plan step that fetches the next slice of the most nearly complete partial copy, or null.
    /// <paramref name="spareBytes"/> is the free space that no repair needs; 0 while this node is busy with repairs.
    /// </summary>
    public ReplicationPlanStep? Decide(
        SwarmView view, LocalPlannerInput own, List<PartialCopy> copies, long spareBytes, Instant now)
    {
        if (_current is { } current && !own.Fetching.GetValueOrDefault(current.Model, SliceSet.Empty)
            .Contains(current.Slice))
            _current = null;
        var stepMs = view.Policy.Timings.U3.StepMs;
        var next = own.InStartupQuiet || own.IsCloned || own.CircuitBreakerOpen
            || own.Health >= LocalNodeHealthScore.DegradedScore
            ? null : copies.OrderBy(copy => copy.MissingBytes).FirstOrDefault(copy =>
                copy.MissingBytes <= spareBytes
                && copy.MissingBytes <= own.FreeBytesByModel.GetValueOrDefault(copy.Model.Entry.ModelId, spareBytes)
                && new HolderRetentionRanking(view, copy.Model, now).IsKeeper(view.Self));
        // The first slice waits too, so that restarting a node does not renew its budget.
        _nextMs ??= now.MonotonicMs + stepMs;
        DueMs = next is null ? null : _nextMs;
        if (next is null || now.MonotonicMs < _nextMs) return null;
        var bytes = next.Model.Entry.GetSliceBytes(next.Slice);
        _nextMs = now.MonotonicMs + (long)((Int128)stepMs * bytes / BytesPerStep);
        _current = (next.Model.Entry.ModelId, next.Slice);
        return new ReplicationPlanStep(
            ReplicationPlanAction.Take, next.Model.Entry.ModelId, next.Slice, RepairUrgency.U3, bytes, next.Score, 0,
            $"making this node's copy whole: {ByteSize.Format(next.MissingBytes)} to go");
    }
}
