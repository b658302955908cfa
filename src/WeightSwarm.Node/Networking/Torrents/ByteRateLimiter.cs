namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>The order in which a <see cref="ByteRateLimiter"/> at its limit serves traffic.</summary>
public enum TrafficPriority
{
    /// <summary>Waits until the bucket is half full.</summary>
    Low,

    /// <summary>Waits until the bucket is not overdrawn.</summary>
    Medium,

    /// <summary>Waits only while the bucket is overdrawn by more than half of its size.</summary>
    High,
}

/// <summary>
/// A token bucket with priorities. A lower priority needs a fuller bucket, so it gets only what the higher ones leave.
/// A chunk that has waited for two seconds is promoted, so that starved connections do not time out. Thread-safe.
/// </summary>
public sealed class ByteRateLimiter(TimeProvider time)
{
    private const double BurstSeconds = 0.25, MinBurstBytes = 64 * 1024;

    private static readonly TimeSpan _promotionWait = TimeSpan.FromSeconds(2), _minWait = TimeSpan.FromMilliseconds(1),
        _maxWait = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private long _filledAt = time.GetTimestamp();
    private double _tokens;

    /// <summary>The limit in bytes per second; 0 means unlimited.</summary>
    public int Rate { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Waits until a chunk of the given size may be sent.</summary>
    public async Task WaitAsync(int bytes, TrafficPriority priority, CancellationToken cancellation)
    {
        var started = time.GetTimestamp();
        while (TryTake(bytes, priority, time.GetElapsedTime(started)) is { } wait)
            await Task.Delay(wait, time, cancellation);
    }

    /// <summary>Takes tokens for a chunk and returns null, or returns how long to wait before trying again.</summary>
    internal TimeSpan? TryTake(int bytes, TrafficPriority priority, TimeSpan waited)
    {
        if (Rate is not (> 0 and var rate)) return null;
        var burst = GetBurst(rate);
        var level = Math.Min((int)priority + (int)(waited / _promotionWait), (int)TrafficPriority.High);
        var needed = burst / 2 * ((int)TrafficPriority.Medium - level);
        lock (_lock)
        {
            Refill(rate);
            if (_tokens < needed)
                return TimeSpan.FromTicks(Math.Clamp(
                    TimeSpan.FromSeconds((needed - _tokens) / rate).Ticks, _minWait.Ticks, _maxWait.Ticks));
            _tokens -= bytes;
            return null;
        }
    }

    /// <summary>Takes as many of the tokens as there are, without overdrawing, and returns their number.</summary>
    internal int TakeUpTo(int bytes)
    {
        if (Rate is not (> 0 and var rate)) return bytes;
        lock (_lock)
        {
            Refill(rate);
            var taken = (int)Math.Clamp(_tokens, 0, bytes);
            _tokens -= taken;
            return taken;
        }
    }

    private static double GetBurst(int rate) => Math.Max(rate * BurstSeconds, MinBurstBytes);

    private void Refill(int rate)
    {
        var now = time.GetTimestamp();
        _tokens = Math.Min(GetBurst(rate), _tokens + time.GetElapsedTime(_filledAt, now).TotalSeconds * rate);
        _filledAt = now;
    }
}
