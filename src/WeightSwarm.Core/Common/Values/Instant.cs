namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// A reading of both clocks. Timers and grace periods use <see cref="MonotonicMs"/>; <see cref="UnixMs"/> is only for
/// signed records and display.
/// </summary>
/// <param name="MonotonicMs">Milliseconds on the monotonic clock; not comparable between machines.</param>
/// <param name="UnixMs">Milliseconds since 1970-01-01 UTC by the machine's wall clock, which may jump.</param>
public readonly record struct Instant(long MonotonicMs, long UnixMs)
{
    /// <summary>Returns the instant <paramref name="ms"/> milliseconds later on both clocks.</summary>
    public Instant Plus(long ms) => new(MonotonicMs + ms, UnixMs + ms);

    /// <summary>Returns the monotonic milliseconds elapsed since <paramref name="earlier"/>.</summary>
    public long Since(Instant earlier) => MonotonicMs - earlier.MonotonicMs;
}
