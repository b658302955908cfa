using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Measures the <see cref="FetchPace"/> of each model that this node fetches. A model's slices share its connections,
/// so they are measured together.
/// </summary>
internal sealed class FetchPaceMeter
{
    private readonly SortedDictionary<Hash256, ModelSample> _samples = [];
    private readonly SortedSet<Hash256> _failed = [];

    private sealed class ModelSample(long startMs)
    {
        /// <summary>When data last arrived, or the first fetch began.</summary>
        public long DataMs { get; set; } = startMs;
        /// <summary>The driver's counter of received bytes; null until it is first reported.</summary>
        public long? Counter { get; set; }
        public long StartMs { get; } = startMs;
    }

    public void OnStarted(Hash256 model, Instant now) => _samples.TryAdd(model, new ModelSample(now.MonotonicMs));

    /// <summary>
    /// Records newly verified bytes of a running fetch. <paramref name="counter"/> is the total received for the
    /// model, which may restart from zero; pass null if it is not known.
    /// </summary>
    public void OnProgress(Hash256 model, long bytes, long? counter, Instant now)
    {
        var sample = _samples[model];
        if (bytes > 0 || counter != (sample.Counter ?? 0)) sample.DataMs = now.MonotonicMs;
        sample.Counter = counter ?? sample.Counter;
    }

    public void OnFailed(Hash256 model) => _failed.Add(model);

    /// <summary>
    /// Returns the pace of the models that are <paramref name="running"/>, have just completed a slice, or have failed
    /// since the last call. Call it before starting new fetches.
    /// </summary>
    public ImmutableSortedDictionary<Hash256, FetchPace> Measure(
        SortedSet<Hash256> running, SwarmView view, Instant now)
    {
        var timings = view.Policy.Timings;
        _failed.ExceptWith(running);
        bool HasEnded(Hash256 model, long dataMs) =>
            _failed.Contains(model) || now.MonotonicMs - dataMs > timings.SilentFetchMs;
        _samples.RemoveWhere((model, sample) => !running.Contains(model) && HasEnded(model, sample.DataMs));
        var paces = ImmutableSortedDictionary.CreateBuilder<Hash256, FetchPace>();
        foreach (var (model, sample) in _samples) paces[model] = Measure(sample, view, now.MonotonicMs);
        foreach (var model in _failed) paces[model] = FetchPace.Silent;
        _failed.Clear();
        return paces.ToImmutable();
    }

    private static FetchPace Measure(ModelSample sample, SwarmView view, long nowMs)
    {
        var timings = view.Policy.Timings;
        var idleMs = nowMs - sample.DataMs;
        return idleMs > timings.LastCopy.ClaimTtlMs ? FetchPace.Stalled
            : idleMs > timings.SilentFetchMs ? FetchPace.Silent
            : nowMs - sample.StartMs > timings.SilentFetchMs ? FetchPace.Receiving : FetchPace.Unknown;
    }
}
