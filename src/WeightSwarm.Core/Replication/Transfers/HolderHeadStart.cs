using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Transfers;

/// <summary>
/// Decides when the fetches of one model need its origin besides the holders. A model that the holders send quickly is
/// thus downloaded from a hub only once. Not thread-safe.
/// </summary>
public sealed class HolderHeadStart
{
    // At 50 MB/s, the origin could at best double the speed on a gigabit line.
    private const long FastBytesPerMs = 50_000;

    // The verdict must outlast the pause between two batches of slices, or each would begin slowly.
    private const long ForgetMs = 120_000;

    private (long Ms, long Bytes) _start;
    private long? _lastMs;
    private bool _areSlow;

    /// <summary>
    /// Returns whether the holders have been slow for a whole head start. Call it regularly while slices are wanted,
    /// with the model's bytes on this node and the monotonic time.
    /// </summary>
    public bool AreHoldersSlow(long doneBytes, long nowMs, TimingProfile timings)
    {
        var pauseMs = nowMs - _lastMs ?? long.MaxValue;
        _lastMs = nowMs;
        if (pauseMs > ForgetMs) (_start, _areSlow) = ((nowMs, doneBytes), false);
        if (nowMs - _start.Ms < timings.HolderHeadStartMs) return _areSlow;
        _areSlow |= doneBytes - _start.Bytes < FastBytesPerMs * (nowMs - _start.Ms);
        _start = (nowMs, doneBytes);
        return _areSlow;
    }
}
