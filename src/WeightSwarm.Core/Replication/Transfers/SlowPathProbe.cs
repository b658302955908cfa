using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Transfers;

/// <summary>
/// Decides when a slow download tries additional connections. They are kept if they make it clearly faster, and are
/// tried ever less often if they do not. Times are monotonic milliseconds, and rates are bytes per second.
/// </summary>
public sealed class SlowPathProbe
{
    // A trial's rate is measured after its connections have had time to start.
    private const long WarmUpMs = 5_000, MinUsefulRate = 4_000;

    // Connections that helped are closed after this time too, because the first path may have recovered.
    private const long KeepMs = 10 * 60_000, MinRetryMs = 60_000, MaxRetryMs = 30 * 60_000;

    private readonly long _slowRate, _windowMs, _minGainPercent;
    private Phase _phase;
    private long _startMs = long.MinValue, _startBytes, _baseline, _retryAtMs = long.MinValue, _keepUntilMs;
    private int _failures;

    private SlowPathProbe(long slowRate, long windowMs, long minGainPercent) =>
        (_slowRate, _windowMs, _minGainPercent) = (slowRate, windowMs, minGainPercent);

    private enum Phase { Watching, WarmingUp, Measuring, Keeping }

    /// <summary>Whether the additional connections should be open now.</summary>
    public bool WantsConnections => _phase != Phase.Watching;

    /// <summary>Whether a trial is running, which another change to the download's connections would distort.</summary>
    public bool IsTrying => _phase is Phase.WarmingUp or Phase.Measuring;

    /// <summary>
    /// Creates a probe for parallel connections on the paths already in use. They cost nobody more traffic, and help on
    /// a long path with packet loss, which limits each TCP connection separately.
    /// </summary>
    public static SlowPathProbe ForParallelConnections() => new(2_000_000, windowMs: 4_000, minGainPercent: 130);

    /// <summary>
    /// Creates a probe for other paths, which may use a relay. A second connection through the same bottleneck,
    /// such as a holder's line or rate limit, at most doubles the download's share of it, so the gain must be greater.
    /// </summary>
    public static SlowPathProbe ForOtherPaths() => new(250_000, windowMs: 10_000, minGainPercent: 225);

    /// <summary>Discards the current measurement, for example because the download had no source during it.</summary>
    public void RestartMeasurement() => _startMs = long.MinValue;

    /// <summary>Records the download's progress, and returns whether to open additional connections now.</summary>
    /// <param name="received">The total of bytes received.</param>
    /// <param name="ownLimit">This node's download limit; 0 is unlimited.</param>
    /// <param name="nowMs">The current time.</param>
    public bool Update(long received, long ownLimit, long nowMs)
    {
        if (_startMs == long.MinValue || received < _startBytes) (_startMs, _startBytes) = (nowMs, received);
        if (nowMs - _startMs < (_phase == Phase.WarmingUp ? WarmUpMs : _windowMs)) return false;
        var rate = (received - _startBytes) * 1000 / (nowMs - _startMs);
        (_startMs, _startBytes) = (nowMs, received);
        switch (_phase)
        {
            case Phase.Watching
                when rate < _slowRate && nowMs >= _retryAtMs && (ownLimit == 0 || Beats(ownLimit, rate)):
                (_phase, _baseline) = (Phase.WarmingUp, rate);
                return true;
            case Phase.WarmingUp:
                _phase = Phase.Measuring;
                break;
            case Phase.Measuring when Beats(rate, _baseline):
                (_phase, _keepUntilMs, _failures) = (Phase.Keeping, nowMs + KeepMs, 0);
                break;
            case Phase.Measuring:
                _phase = Phase.Watching;
                _retryAtMs = nowMs + Backoff.Compute(MinRetryMs, 2 * _failures++, MaxRetryMs);
                break;
            case Phase.Keeping when nowMs >= _keepUntilMs || !Beats(rate, _baseline):
                _phase = Phase.Watching;
                break;
        }
        return false;
    }

    private bool Beats(long rate, long baseline) => rate >= MinUsefulRate && rate * 100 >= baseline * _minGainPercent;
}
