namespace WeightSwarm.Core.Common.Values;

/// <summary>The moving average rate of some work, in any unit. Times are monotonic milliseconds.</summary>
/// <param name="AdvancedMs">When the work last advanced, or else when it started.</param>
/// <param name="Amount">The work done during <paramref name="SpanMs"/>.</param>
/// <param name="SpanMs">The measured time.</param>
public readonly record struct ProgressRate(long AdvancedMs, long Amount = 0, long SpanMs = 0)
{
    private const long MinSpanMs = 1000, MaxLeftMs = 10 * 365 * 86_400_000L;

    /// <summary>The work per second; 0 if it is not known yet.</summary>
    public long PerSecond => SpanMs < MinSpanMs ? 0 : Amount * 1000 / SpanMs;

    /// <summary>Returns the time that some work takes; null without a rate, or if it is over ten years.</summary>
    public static long? EstimateMs(long amount, long perSecond) =>
        perSecond <= 0 || amount / perSecond > MaxLeftMs / 1000 ? null : (long)((Int128)amount * 1000 / perSecond);

    /// <summary>Adds finished work. Earlier work fades out over about <paramref name="windowMs"/>.</summary>
    public ProgressRate Add(long amount, long nowMs, long windowMs)
    {
        if (amount <= 0) return this;
        var (total, spanMs) = (Amount + amount, SpanMs + nowMs - AdvancedMs);
        return spanMs <= windowMs ? new(nowMs, total, spanMs)
            : new(nowMs, (long)((Int128)total * windowMs / spanMs), windowMs);
    }
}
