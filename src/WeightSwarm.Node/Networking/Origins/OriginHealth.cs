using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// A circuit breaker for a server or for one model on it. The backoff doubles with each fault, and one success resets
/// it. Thread-safe.
/// </summary>
internal sealed class OriginHealth
{
    // Requested delays are capped at one day, because the origin's clock may be wrong.
    private const long MaxAskedMs = 86_400_000;

    private readonly Lock _lock = new();
    private int _faults;
    private long _untilMs;
    private OriginTrouble? _trouble;

    /// <summary>The current problem, cleared by a success; null if none.</summary>
    public OriginTrouble? Trouble
    {
        get
        {
            lock (_lock) return _trouble;
        }
    }

    /// <summary>Returns the remaining backoff in milliseconds.</summary>
    public long WaitMs(long nowMs)
    {
        lock (_lock) return Math.Max(0, _untilMs - nowMs);
    }

    /// <summary>Records a success. Ignored during a backoff, because the request started before it.</summary>
    public void Succeeded(long nowMs)
    {
        lock (_lock)
            if (nowMs >= _untilMs)
                (_faults, _untilMs, _trouble) = (0, 0, null);
    }

    /// <summary>Records a failure and starts a backoff.</summary>
    /// <param name="trouble">The problem.</param>
    /// <param name="pace">The timing profile.</param>
    /// <param name="nowMs">Monotonic time.</param>
    /// <param name="jitterPerMille">0 to 999, so that nodes that failed together do not retry together.</param>
    public void Failed(OriginTrouble trouble, Pace pace, long nowMs, int jitterPerMille)
    {
        lock (_lock)
        {
            var wait = WaitFor(trouble, _faults, pace);
            wait += wait * jitterPerMille / 4000;
            _faults++;
            // Requests run concurrently; a duplicate or lesser fault must not shorten the backoff.
            if (nowMs + wait < _untilMs) return;
            (_untilMs, _trouble) = (nowMs + wait, trouble);
        }
    }

    /// <summary>Computes the backoff in milliseconds.</summary>
    public static long WaitFor(OriginTrouble trouble, int faultsBefore, Pace pace)
    {
        var (first, most) = trouble.Fault switch
        {
            OriginFault.WrongBytes => (pace.OriginDistrustMs, pace.OriginDistrustMs),
            _ when trouble.IsServers => (pace.OriginRetryMs, pace.OriginRetryMostMs),
            _ => (pace.OriginRetryMostMs, pace.OriginDistrustMs),
        };
        var doubled = first << Math.Min(faultsBefore, 20);
        return Math.Max(Math.Min(doubled, most), Math.Min(trouble.AskedWaitMs, MaxAskedMs));
    }
}
