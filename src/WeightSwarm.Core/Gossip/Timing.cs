using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Gossip;

/// <summary>When to do things again; what was never done has the time <see cref="long.MinValue"/>.</summary>
internal static class Timing
{
    /// <summary>Whether something is to be done again.</summary>
    /// <param name="lastMs">When it was done last, monotonic.</param>
    /// <param name="everyMs">How long it rests in between.</param>
    /// <param name="now">The time.</param>
    public static bool IsDue(long lastMs, long everyMs, Instant now) =>
        lastMs == long.MinValue || now.MonotonicMs - lastMs >= everyMs;

    /// <summary>When it is to be done again: at once if it was never done.</summary>
    public static long After(long lastMs, long waitMs) => lastMs == long.MinValue ? long.MinValue : lastMs + waitMs;
}
