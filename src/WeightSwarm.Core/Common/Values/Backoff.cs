namespace WeightSwarm.Core.Common.Values;

/// <summary>Exponential backoff.</summary>
public static class Backoff
{
    /// <summary>
    /// Returns <paramref name="delay"/> doubled <paramref name="doublings"/> times, capped at <paramref name="max"/>.
    /// Works in any unit and never overflows.
    /// </summary>
    public static long Compute(long delay, int doublings, long max = long.MaxValue) =>
        (long)Int128.Min((Int128)delay << Math.Clamp(doublings, 0, 63), max);

    /// <summary>Returns twice <paramref name="delay"/>, capped at <paramref name="max"/>.</summary>
    public static TimeSpan Next(TimeSpan delay, TimeSpan max) => new(Compute(delay.Ticks, 1, max.Ticks));
}
