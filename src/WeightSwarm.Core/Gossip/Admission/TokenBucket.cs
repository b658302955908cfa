namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>A token bucket's capacity in tokens, and its refill rate in thousandths of a token per second.</summary>
public readonly record struct TokenBucketRate(long Burst, long MilliPerSecond)
{
    /// <summary>Multiplies the refill rate, keeping the burst.</summary>
    public TokenBucketRate Scale(long factor) => this with { MilliPerSecond = MilliPerSecond * factor };
}

/// <summary>
/// A token bucket in integer arithmetic. It stores the tokens spent rather than those left, so a default instance is
/// full and the rate can change between calls.
/// </summary>
public struct TokenBucket
{
    private const long Micro = 1_000_000, MaxGapMs = 7L * 86_400_000;

    private long _spentMicro;
    private long _atMs;

    /// <summary>Takes tokens (zero or more) if enough are available. The time must never go backwards.</summary>
    public bool TryTake(TokenBucketRate rate, long tokens, long nowMs)
    {
        if (!Has(rate, tokens, nowMs)) return false;
        _spentMicro += tokens * Micro;
        return true;
    }

    /// <summary>Gives back tokens that were taken. Any beyond the burst are lost at the next refill.</summary>
    public void Refund(long tokens) => _spentMicro -= tokens * Micro;

    /// <summary>Whether the given number of tokens is available.</summary>
    public bool Has(TokenBucketRate rate, long tokens, long nowMs)
    {
        Refill(rate, nowMs);
        return tokens <= rate.Burst && _spentMicro + tokens * Micro <= rate.Burst * Micro;
    }

    /// <summary>Whether the bucket is full, and can therefore be discarded.</summary>
    public bool IsFull(TokenBucketRate rate, long nowMs)
    {
        Refill(rate, nowMs);
        return _spentMicro == 0;
    }

    private void Refill(TokenBucketRate rate, long nowMs)
    {
        // Milliseconds times thousandths per second are millionths.
        var refill = Math.Clamp(nowMs - _atMs, 0, MaxGapMs) * rate.MilliPerSecond;
        _spentMicro = Math.Max(0, _spentMicro - refill);
        _atMs = nowMs;
    }
}
