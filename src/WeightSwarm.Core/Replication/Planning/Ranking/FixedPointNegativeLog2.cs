using System.Numerics;

namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>
/// Computes the negative binary logarithm of a uniform random number in integer arithmetic. <para> For u uniform in (0,
/// 1), -log2(u) is exponentially distributed. If several such values are divided by weights, each is the smallest with
/// a probability proportional to its weight. Weighted rendezvous hashing relies on this, and needs bit-identical
/// results on every machine, which floating-point logarithms do not guarantee. The logarithm is therefore interpolated
/// linearly in a table of 4,096 steps. </para> <para> Values are Q24.40 fixed point. The interpolation is below the
/// curve by at most (1/4096)^2 / 8 / ln 2 = 1.075e-8 bits, so the result is too large by at most that plus 2^-39 of
/// rounding. The function is non-increasing. The idea is that of CRUSH's straw2 (Weil, 2014), whose 16 bits tie too
/// often among 100,000 candidates. </para>
/// </summary>
internal static class FixedPointNegativeLog2
{
    /// <summary>Number of bits after the binary point.</summary>
    public const int FractionBits = 40;

    /// <summary>The maximum result, -log2(1 / 2^64) = 64. Also returned for 0, which has no logarithm.</summary>
    public const ulong MaxValue = 64UL << FractionBits;

    private const int IndexBits = 12;
    private const int RemainderBits = 63 - IndexBits;
    private const int GuardBits = 4;

    private static readonly ulong[] _table = BuildTable();

    /// <summary>
    /// Returns -log2(<paramref name="uniform"/> / 2^64) in Q24.40: always above 0 and at most <see cref="MaxValue"/>.
    /// </summary>
    public static ulong Compute(ulong uniform)
    {
        if (uniform == 0) return MaxValue;
        var zeros = BitOperations.LeadingZeroCount(uniform);
        var fraction = (uniform << zeros) & (ulong.MaxValue >> 1);
        var index = (int)(fraction >> RemainderBits);
        var remainder = fraction & ((1UL << RemainderBits) - 1);
        var low = _table[index];
        var rise = Math.BigMul(_table[index + 1] - low, remainder << (64 - RemainderBits), out _);
        var log = (low + rise) >> GuardBits;
        return Math.Max(1, ((ulong)(zeros + 1) << FractionBits) - log);
    }

    /// <summary>Builds log2(1 + i/4096) for i = 0..4096 in Q20.44. The four guard bits avoid double rounding.</summary>
    private static ulong[] BuildTable()
    {
        var table = new ulong[(1 << IndexBits) + 1];
        for (var i = 0; i < table.Length - 1; i++) table[i] = Log2(((ulong)i << RemainderBits) | (1UL << 63));
        table[^1] = 1UL << (FractionBits + GuardBits);
        return table;
    }

    /// <summary>
    /// Returns the fractional part of log2 of a mantissa in [2^63, 2^64), one bit per squaring (Knuth, The Art of
    /// Computer Programming 1, exercise 1.2.2-25). The total rounding error is below 2^-60.
    /// </summary>
    private static ulong Log2(ulong mantissa)
    {
        var log = 0UL;
        for (var digit = 0; digit < FractionBits + GuardBits; digit++)
        {
            var square = Math.BigMul(mantissa, mantissa, out var low);
            var atLeastTwo = square >> 63;
            mantissa = atLeastTwo == 1 ? square : (square << 1) | (low >> 63);
            log = (log << 1) | atLeastTwo;
        }
        return log;
    }
}
