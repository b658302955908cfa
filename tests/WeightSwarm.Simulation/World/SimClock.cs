using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// A host's wall clock and monotonic clock. Both run at the same rate, and the wall clock can also be set. During sleep
/// the monotonic clock either stops (like CLOCK_MONOTONIC) or keeps counting (like CLOCK_BOOTTIME).
/// </summary>
internal sealed class SimClock
{
    private const long Million = 1_000_000;

    private long _sinceMs, _monotonicMs, _unixMs = SimWorld.EpochUnixMs;
    private long? _asleepMs;

    /// <summary>How much faster than true time the clocks run, in parts per million.</summary>
    public long DriftPpm { get; private set; }

    public Instant GetInstant(long nowMs)
    {
        var elapsed = GetElapsedMs(nowMs);
        return new Instant(_monotonicMs + elapsed, _unixMs + elapsed);
    }

    /// <summary>Returns the earliest true time at which the monotonic clock reaches the given value.</summary>
    public long ToTrueMs(long monotonicMs)
    {
        var wanted = Math.Max(0, monotonicMs - _monotonicMs);
        return _sinceMs + (DriftPpm == 0 ? wanted
            : (long)(((Int128)wanted * Million + Million + DriftPpm - 1) / (Million + DriftPpm)));
    }

    /// <summary>Restarts the monotonic clock at the given value.</summary>
    public void Boot(long nowMs, long monotonicMs)
    {
        Rebase(nowMs);
        _monotonicMs = monotonicMs;
    }

    /// <summary>Moves the wall clock forward or back.</summary>
    public void Jump(long nowMs, long byMs)
    {
        Rebase(nowMs);
        _unixMs += byMs;
    }

    /// <summary>Sets the wall clock to the true time.</summary>
    public void Correct(long nowMs)
    {
        Rebase(nowMs);
        _unixMs = SimWorld.EpochUnixMs + nowMs;
    }

    public void Drift(long nowMs, long driftPpm)
    {
        Rebase(nowMs);
        DriftPpm = driftPpm;
    }

    public void Sleep(long nowMs)
    {
        Rebase(nowMs);
        _asleepMs = nowMs;
    }

    public void WakeUp(long nowMs, bool countsSleep)
    {
        if (_asleepMs is not { } since) return;
        _asleepMs = null;
        _unixMs += nowMs - since;
        if (countsSleep) _monotonicMs += nowMs - since;
        _sinceMs = nowMs;
    }

    private long GetElapsedMs(long nowMs)
    {
        var elapsed = nowMs - _sinceMs;
        if (_asleepMs is not null) return 0;
        return DriftPpm == 0 ? elapsed : (long)((Int128)elapsed * (Million + DriftPpm) / Million);
    }

    private void Rebase(long nowMs)
    {
        var elapsed = GetElapsedMs(nowMs);
        (_monotonicMs, _unixMs, _sinceMs) = (_monotonicMs + elapsed, _unixMs + elapsed, nowMs);
    }
}
