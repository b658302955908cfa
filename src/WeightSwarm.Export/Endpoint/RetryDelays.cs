namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Chooses the Retry-After for data that is missing. hf retries only five times, so the delay grows while the same
/// bytes stay missing: a short outage costs little, and a reboot is survived. Thread-safe.
/// </summary>
internal sealed class RetryDelays
{
    private const long MinMs = 10_000, MaxMs = 120_000, ForgetMs = 2 * MaxMs;
    private const int MaxEntries = 1024, MaxStretch = 4;

    private readonly Lock _lock = new();
    private readonly Dictionary<(Hash256 File, long Offset), (long FirstMs, long LastMs)> _refused = [];

    /// <summary>
    /// Records a refusal at a monotonic time, and returns a delay of 10 to 120 seconds. It is up to four times as long
    /// if the bytes are expected much later, after <paramref name="expectedWaitMs"/>.
    /// </summary>
    public TimeSpan Next(Hash256 file, long offset, long nowMs, long expectedWaitMs = 0)
    {
        lock (_lock)
        {
            var isKnown = _refused.Remove((file, offset), out var times) && nowMs - times.LastMs < ForgetMs;
            var firstMs = isKnown ? times.FirstMs : nowMs;
            if (_refused.Count >= MaxEntries) _refused.Remove(_refused.MinBy(entry => entry.Value.LastMs).Key);
            var usualMs = Math.Min(MinMs + nowMs - firstMs, MaxMs);
            // Less than expected, because the line may become faster.
            var delayMs = Math.Clamp(expectedWaitMs * 3 / 4, usualMs, MaxStretch * usualMs);
            // The refusal must still be known when the client returns.
            _refused[(file, offset)] = (firstMs, nowMs + delayMs - usualMs);
            return TimeSpan.FromMilliseconds(delayMs);
        }
    }

    /// <summary>Records that the bytes were sent, so that the next outage starts with the shortest delay.</summary>
    public void Reset(Hash256 file, long offset)
    {
        lock (_lock) _refused.Remove((file, offset));
    }
}
