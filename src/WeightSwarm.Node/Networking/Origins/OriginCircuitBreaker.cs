using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// A circuit breaker for a download server, or for one model on it. The backoff doubles with each failure, and one
/// success resets it. Thread-safe.
/// </summary>
public sealed class OriginCircuitBreaker
{
    // Requested delays are capped at one day, because the origin's clock may be wrong.
    private const long MaxRetryAfterMs = 86_400_000;

    private readonly Lock _lock = new();
    private int _faults;
    private long _untilMs;

    /// <summary>The latest request error; null if there was none or a request has since succeeded.</summary>
    public OriginError? LastError { get => Volatile.Read(ref field); private set; }

    /// <summary>Returns the wait before the next request, given the monotonic time; 0 if there is none.</summary>
    public long GetRemainingBackoffMs(long nowMs)
    {
        lock (_lock) return Math.Max(0, _untilMs - nowMs);
    }

    /// <summary>Records a success. Ignored during a backoff, since the request predates the failure.</summary>
    public void RecordSuccess(long nowMs)
    {
        lock (_lock)
            if (nowMs >= _untilMs)
                (_faults, _untilMs, LastError) = (0, 0, null);
    }

    /// <summary>
    /// Records a failure at a monotonic time and starts a backoff. The jitter, 0 to 999, keeps nodes that failed
    /// together from retrying together.
    /// </summary>
    public void RecordFailure(
        OriginError error, TimingProfile timings, long nowMs, int jitterPerMille, long maxBackoffMs = long.MaxValue)
    {
        lock (_lock)
        {
            // Requests that were sent together fail together, which must not multiply the wait.
            if (_untilMs - nowMs > error.RetryAfterMs && LastError?.Kind == error.Kind) return;
            var wait = Math.Min(ComputeBackoffMs(error, _faults, timings), maxBackoffMs);
            wait += wait * jitterPerMille / 4000;
            _faults++;
            // Requests run concurrently; a lesser fault must not shorten the backoff.
            if (nowMs + wait < _untilMs) return;
            (_untilMs, LastError) = (nowMs + wait, error);
        }
    }

    /// <summary>Returns the wait after an error, which grows with the number of earlier ones.</summary>
    public static long ComputeBackoffMs(OriginError error, int faultsBefore, TimingProfile timings)
    {
        var (first, max) = error.Kind switch
        {
            OriginErrorKind.WrongBytes => (timings.OriginDistrustMs, timings.OriginDistrustMs),
            _ when error.IsServerWide => (timings.OriginRetryMs, timings.MaxOriginRetryMs),
            _ => (timings.MaxOriginRetryMs, timings.OriginDistrustMs),
        };
        return Math.Max(Backoff.Compute(first, faultsBefore, max), Math.Min(error.RetryAfterMs, MaxRetryAfterMs));
    }
}
