using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Http;

/// <summary>
/// Limits password attempts. After five attempts, a client must wait before each further one, from 5 seconds doubling
/// up to 5 minutes. Clients that have never signed in also share one rate limit. That bounds the guesses, the CPU time
/// for password hashing and the number of tracked clients, however many addresses an attacker has. A rejected attempt
/// does not extend a wait. Thread-safe.
/// </summary>
internal sealed class SignInThrottle(Clock clock)
{
    private const int FreeAttempts = 5, SharedBurst = 20, MaxKnownClients = 32;
    private const long FirstWaitMs = 5000, MaxWaitMs = 5 * 60_000, SharedIntervalMs = 10_000, ForgetMs = 3_600_000;

    private readonly Dictionary<IPAddress, (int Count, long LastMs)> _attempts = [];
    private readonly List<IPAddress> _known = [];
    private readonly Lock _lock = new();

    // The monotonic time at which the shared limit will have recovered fully.
    private long _sharedRecoveredMs;

    internal int TrackedClients
    {
        get
        {
            lock (_lock) return _attempts.Count;
        }
    }

    /// <summary>
    /// Records an attempt and returns zero, or returns the milliseconds until the client may try. Call before checking
    /// the password, so that concurrent attempts count.
    /// </summary>
    public long TryAttempt(IPAddress client)
    {
        var now = clock.Now.MonotonicMs;
        lock (_lock)
        {
            var (count, lastMs) = _attempts.GetValueOrDefault(client);
            if (now - lastMs >= ForgetMs) count = 0;
            var isKnown = _known.Contains(client);
            var waitMs = Math.Max(
                count < FreeAttempts ? 0 : lastMs + Backoff.Compute(FirstWaitMs, count - FreeAttempts, MaxWaitMs) - now,
                isKnown ? 0 : _sharedRecoveredMs - (SharedBurst - 1) * SharedIntervalMs - now);
            if (waitMs > 0) return waitMs;
            if (!isKnown) _sharedRecoveredMs = Math.Max(_sharedRecoveredMs, now) + SharedIntervalMs;
            foreach (var (other, attempts) in _attempts)
                if (now - attempts.LastMs >= ForgetMs)
                    _attempts.Remove(other);
            _attempts[client] = (count + 1, now);
            return 0;
        }
    }

    /// <summary>Clears a client's attempts, and exempts it from the shared rate limit.</summary>
    public void OnSignedIn(IPAddress client)
    {
        lock (_lock)
        {
            _attempts.Remove(client);
            _known.Remove(client);
            if (_known.Count == MaxKnownClients) _known.RemoveAt(0);
            _known.Add(client);
        }
    }

    /// <summary>
    /// Clears all delays, so that an owner who has replaced a forgotten password can use the new one.
    /// </summary>
    public void Reset()
    {
        lock (_lock)
        {
            _attempts.Clear();
            _sharedRecoveredMs = 0;
        }
    }
}
