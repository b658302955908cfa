namespace WeightSwarm.Platform.Runtime;

/// <summary>Provides monotonic and wall-clock time.</summary>
public sealed class Clock(TimeProvider time)
{
    private readonly long _start = time.GetTimestamp();
    private readonly PollTicker _polls = new(time);

    /// <summary>
    /// The current time. The monotonic clock starts at one day, not zero, so that times well before startup can be
    /// represented.
    /// </summary>
    public Instant Now => new(
        86_400_000 + (long)time.GetElapsedTime(_start).TotalMilliseconds, time.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>The time provider, for timers.</summary>
    public TimeProvider Time => time;

    /// <summary>
    /// Waits for the next poll, aligned to a whole second so that all polling loops wake together. The wait is up to a
    /// second shorter than <paramref name="interval"/>, so it is unsuitable for timeouts.
    /// </summary>
    public Task WaitForPollAsync(TimeSpan interval, CancellationToken cancellation) =>
        _polls.WaitAsync(interval, cancellation);
}
