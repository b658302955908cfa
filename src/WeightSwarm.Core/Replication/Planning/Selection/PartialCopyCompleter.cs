using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>A sufficiently replicated model that this node stores only in part and could fetch more of.</summary>
/// <param name="Model">The model.</param>
/// <param name="Slice">The next slice to fetch.</param>
/// <param name="Score">This node's rendezvous score for the slice, which decides between competing fetches.</param>
/// <param name="MissingBytes">Size of all the slices that this node lacks.</param>
internal sealed record PartialCopy(ModelView Model, int Slice, ulong Score, long MissingBytes);

/// <summary>
/// Gathers a model that is spread over several nodes into a complete copy on this one, if
/// <see cref="ReplicaRetentionRanking"/> selects this node for that. The other nodes then delete their surplus slices.
/// Fetches one slice at a time, only while there is nothing else to fetch, and at most <see cref="BytesPerStep"/> per
/// hour (with the default timings).
/// </summary>
internal sealed class PartialCopyCompleter
{
    /// <summary>Maximum bytes fetched per hour (<c>PoorSpread.StepMs</c>). Unused bytes do not carry over.</summary>
    public const long BytesPerStep = 1L << 30;

    private (Hash256 Model, int Slice)? _current;
    private long? _nextMs;

    /// <summary>
    /// Monotonic time at which the next missing slice of a partly stored model may be fetched; null if none is waiting.
    /// </summary>
    public long? DueMs { get; private set; }

    /// <summary>
    /// Whether <see cref="Decide"/> started the running fetch of this slice, which is thus no repair.
    /// </summary>
    public bool IsFetching(Hash256 model, int slice) => _current == (model, slice);

    /// <summary>
    /// Returns a step that fetches the next slice of the most nearly complete model; null if none should be fetched
    /// now. <paramref name="spareBytes"/> is the free space that repairs do not need; pass 0 while other fetches run.
    /// </summary>
    public ReplicationPlanStep? Decide(
        SwarmView view, LocalPlannerInput own, List<PartialCopy> copies, long spareBytes, Instant now)
    {
        if (_current is { } current && !own.Fetching.GetValueOrDefault(current.Model, SliceSet.Empty)
            .Contains(current.Slice))
            _current = null;
        var stepMs = view.Policy.Timings.PoorSpread.StepMs;
        var next = !own.TrustsView || own.CircuitBreakerOpen
            ? null : copies.OrderBy(copy => copy.MissingBytes).FirstOrDefault(copy =>
                copy.MissingBytes <= spareBytes
                && copy.MissingBytes <= own.FreeBytesByModel.GetValueOrDefault(copy.Model.Entry.ModelId, spareBytes)
                && new ReplicaRetentionRanking(view, copy.Model, now).IsKeeper(view.Self));
        // The first slice waits too, so that restarting a node does not renew its budget.
        _nextMs ??= now.MonotonicMs + stepMs;
        DueMs = next is null ? null : _nextMs;
        if (next is null || now.MonotonicMs < _nextMs) return null;
        var bytes = next.Model.Entry.GetSliceBytes(next.Slice);
        _nextMs = now.MonotonicMs + (long)((Int128)stepMs * bytes / BytesPerStep);
        _current = (next.Model.Entry.ModelId, next.Slice);
        return new ReplicationPlanStep(
            ReplicationPlanAction.Take, next.Model.Entry.ModelId, next.Slice, RepairUrgency.PoorSpread, bytes,
            next.Score, 0, $"completing this node's copy of the model: {ByteSize.Format(next.MissingBytes)} to go");
    }
}
