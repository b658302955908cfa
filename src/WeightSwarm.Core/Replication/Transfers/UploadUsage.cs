namespace WeightSwarm.Core.Replication.Transfers;

/// <summary>Compares what a node's paced connections deliver now with what the line has recently carried.</summary>
public sealed class UploadUsage
{
    // A shorter window would take a burst of acknowledgements for the line's rate.
    private const long WindowMs = 1_000, MemoryMs = 15_000;

    private long? _lastMs;
    private long _windowBytes, _windowMs, _peakRate, _peakAtMs;

    /// <summary>Whether the connections together could send twice as fast, as after others have stopped.</summary>
    public bool IsBelowHalf { get; private set; }

    /// <summary>Takes the bytes that were delivered since the last call, and the monotonic time.</summary>
    public void Update(long bytes, long nowMs)
    {
        var elapsedMs = nowMs - (_lastMs ?? nowMs);
        _lastMs = nowMs;
        if (elapsedMs == 0) return;
        (_windowBytes, _windowMs) = (_windowBytes + bytes, _windowMs + elapsedMs);
        if (_windowMs >= WindowMs)
        {
            var rate = _windowBytes * 1000 / _windowMs;
            if (rate >= _peakRate || nowMs - _peakAtMs > MemoryMs) (_peakRate, _peakAtMs) = (rate, nowMs);
            (_windowBytes, _windowMs) = (0, 0);
        }
        IsBelowHalf = 2 * bytes * 1000 / elapsedMs < _peakRate;
    }
}
