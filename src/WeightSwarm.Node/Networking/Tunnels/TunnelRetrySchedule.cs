namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Decides when a download opens more tunnels to peers, possibly through relays. It does so only while no data arrives,
/// so that no relay is used while a direct source works. Attempts that complete no piece are retried with backoff.
/// Times are monotonic milliseconds.
/// </summary>
internal sealed class TunnelRetrySchedule
{
    // A tunnel may take several seconds to deliver its first bytes.
    private const long MinRetryMs = 5_000, MaxRetryMs = 60_000;

    // A download is polled every second, so a longer gap means that it has been idle.
    private const long IdleGapMs = 5_000;

    private long _received = -1, _done = -1, _activeSinceMs, _quietSinceMs, _retryAtMs = long.MinValue;
    private int _attempts;

    /// <summary>The time of the last call to <see cref="Update"/>.</summary>
    public long UpdatedMs { get; private set; } = long.MinValue / 2;

    /// <summary>The time since the download started or last resumed.</summary>
    public long ActiveMs => UpdatedMs - _activeSinceMs;

    /// <summary>Records the download's totals: all payload bytes received, and bytes of complete pieces.</summary>
    public void Update(long received, long done, long nowMs)
    {
        if (nowMs - UpdatedMs > IdleGapMs) _activeSinceMs = _quietSinceMs = nowMs;
        if (received != _received) _quietSinceMs = nowMs;
        if (done != _done) (_attempts, _retryAtMs) = (0, long.MinValue);
        (_received, _done, UpdatedMs) = (received, done, nowMs);
    }

    /// <summary>
    /// Whether the download should open another tunnel: no data has arrived for <paramref name="graceMs"/>, and the
    /// backoff from the last attempt has ended.
    /// </summary>
    public bool IsDue(long graceMs) => UpdatedMs - _quietSinceMs >= graceMs && UpdatedMs >= _retryAtMs;

    /// <summary>Records that tunnels were opened, and starts the backoff before the next attempt.</summary>
    public void OnOpened() => _retryAtMs = UpdatedMs + Backoff.Compute(MinRetryMs, _attempts++ / 3, MaxRetryMs);
}
