using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// Measures how fast each node copies a model, from the claims and holdings that it gossips. Only for reports.
/// </summary>
internal static class FetchRateMeter
{
    /// <summary>The unit of <see cref="ModelView.FetchRates"/>, which is fine enough for the slowest line.</summary>
    public const long UnitsPerSlice = 1_000_000_000;

    /// <summary>Records that a node has claimed a slice, or has fetched some more percent of one.</summary>
    public static void Record(GossipedModelRecords model, NodeId node, int percent, TimingProfile timings, Instant now)
    {
        var (nowMs, windowMs) = (now.MonotonicMs, 2 * timings.LastCopy.ClaimTtlMs);
        // The time for which a node slept or paused says nothing about its line.
        if (!model.FetchRates.TryGetValue(node, out var rate) || nowMs - rate.AdvancedMs > 6 * windowMs)
            rate = new ProgressRate(nowMs);
        // A node that has just connected receives the records of earlier progress all at once.
        else if (rate.Amount > 0 || nowMs - rate.AdvancedMs >= timings.HoldingGapMs / 12)
            rate = rate.Add(percent * (UnitsPerSlice / 100), nowMs, windowMs);
        model.FetchRates = model.FetchRates.SetItem(node, rate);
    }

    /// <summary>Forgets a node's rate if it has no unfinished slice of the model.</summary>
    public static void Prune(GossipedModelRecords model, NodeId node)
    {
        if (!model.Attempts.Keys.Any(attempt => attempt.Node == node)) model.FetchRates = model.FetchRates.Remove(node);
    }

    /// <summary>Returns a node's rate; 0 if it is not known yet, or if the node is offline or has stalled.</summary>
    public static long GetBytesPerSecond(SwarmView view, ModelView model, NodeId node, Instant now)
    {
        if (!model.FetchRates.TryGetValue(node, out var rate) || view.FindMember(node)?.AbsentSinceMs is not null
            || now.MonotonicMs - rate.AdvancedMs > view.Policy.Timings.LastCopy.ClaimTtlMs) return 0;
        // A last slice, or one with many small files, is smaller. Weighting by size finds the usual one.
        var (bytes, squares) = (0L, Int128.Zero);
        foreach (var size in Enumerable.Range(0, model.Entry.Slices).Select(model.Entry.GetSliceBytes))
            (bytes, squares) = (bytes + size, squares + (Int128)size * size);
        return bytes == 0 ? 0 : (long)(squares / bytes * rate.PerSecond / UnitsPerSlice);
    }
}
