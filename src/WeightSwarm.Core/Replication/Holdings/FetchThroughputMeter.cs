using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Measures how fast this node fetches, as a moving average over about one planning interval. Only time during which a
/// fetch is running counts, so that waiting for the planner does not lower the rate. The measurement is dropped after
/// an idle planning interval, because the next sources may be much slower.
/// </summary>
internal sealed class FetchThroughputMeter
{
    // Slices that are already on disk complete at once. A sample is therefore extrapolated at most this many times.
    private const int MaxExtrapolation = 6;

    private double _bytes, _slices;
    private long _busyMs, _idleMs, _atMs;

    /// <summary>Accounts for the time since the last call. Call it before a fetch starts, advances or ends.</summary>
    public void Advance(bool wasFetching, TimingProfile timings, Instant now)
    {
        var elapsedMs = now.MonotonicMs - _atMs;
        _atMs = now.MonotonicMs;
        if (_busyMs > timings.PlanMs)
        {
            var kept = (double)timings.PlanMs / _busyMs;
            (_bytes, _slices, _busyMs) = (_bytes * kept, _slices * kept, timings.PlanMs);
        }
        if (wasFetching) (_busyMs, _idleMs) = (_busyMs + elapsedMs, 0);
        else if ((_idleMs += elapsedMs) > timings.PlanMs) (_bytes, _slices, _busyMs) = (0, 0, 0);
    }

    /// <summary>Records bytes that have arrived, and whether they completed a model slice.</summary>
    public void Add(long bytes, bool isComplete) =>
        (_bytes, _slices) = (_bytes + bytes, _slices + (isComplete ? 1 : 0));

    /// <summary>Estimates the bytes and slices that this node can fetch in one planning interval.</summary>
    public FetchThroughput Get(TimingProfile timings)
    {
        var intervals = Math.Max((double)_busyMs / timings.PlanMs, 1.0 / MaxExtrapolation);
        return new FetchThroughput((long)(_bytes / intervals), (int)(_slices / intervals));
    }
}
