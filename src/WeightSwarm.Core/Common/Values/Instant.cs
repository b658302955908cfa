namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// A reading of both clocks. Timers and grace periods use <see cref="MonotonicMs"/>, which is not comparable between
/// machines. <see cref="UnixMs"/> is the wall clock, which may jump, and is only for signed records and display.
/// </summary>
public readonly record struct Instant(long MonotonicMs, long UnixMs)
{
    /// <summary>Returns the instant <paramref name="ms"/> milliseconds later on both clocks.</summary>
    public Instant Plus(long ms) => new(MonotonicMs + ms, UnixMs + ms);

    /// <summary>Returns the monotonic milliseconds elapsed since <paramref name="earlier"/>.</summary>
    public long Since(Instant earlier) => MonotonicMs - earlier.MonotonicMs;
}
