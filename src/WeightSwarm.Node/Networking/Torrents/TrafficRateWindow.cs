namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>The total bytes uploaded, downloaded and relayed at a monotonic time in milliseconds.</summary>
internal sealed record ByteCountSample(long Up, long Down, long Relayed, long Ms);

/// <summary>Computes transfer rates from byte counts that are sampled at irregular times. Not thread-safe.</summary>
internal sealed class TrafficRateWindow
{
    // Data arrives in bursts, so a shorter window often shows nothing. A longer one is no longer the current rate.
    private const long MinMs = 1_600, MaxMs = 30_000;

    private ByteCountSample? _start, _nextStart;

    /// <summary>Adds a sample and returns the rates up to it; null if there is no recent one to compare with.</summary>
    public TrafficRates? Add(ByteCountSample now)
    {
        if (_start is null || _nextStart is null || now.Ms - _nextStart.Ms > MaxMs)
        {
            _start = _nextStart = now;
            return null;
        }
        // A sample starts the window only once it is old enough, because the next caller may follow immediately.
        if (now.Ms - _nextStart.Ms >= MinMs) (_start, _nextStart) = (_nextStart, now);
        var ms = Math.Max(1, now.Ms - _start.Ms);
        return new TrafficRates(
            (now.Up - _start.Up) * 1000 / ms, (now.Down - _start.Down) * 1000 / ms,
            (now.Relayed - _start.Relayed) * 1000 / ms);
    }
}
