using System.Numerics;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Tests.Core.Replication.Planning.Ranking;

public sealed class FixedPointNegativeLog2Tests
{
    // Linear interpolation between 4,096 points is at most 1/4096^2 / (8 ln 2) = 1.0749e-8 too low. In units of 2^-40.
    private const int LineError = 11_819;
    private const int RoundingError = 2;

    [Theory]
    [InlineData(1UL << 63, 1)]
    [InlineData(1UL << 62, 2)]
    [InlineData(1UL << 32, 32)]
    [InlineData(1UL, 64)]
    [InlineData(0UL, 64)]
    public void Compute_PowerOfTwo_IsExact(ulong uniform, int bits) =>
        Assert.Equal((ulong)bits << FixedPointNegativeLog2.FractionBits, FixedPointNegativeLog2.Compute(uniform));

    [Fact]
    public void Compute_LargestInput_IsAboveZero() =>
        Assert.InRange(FixedPointNegativeLog2.Compute(ulong.MaxValue), 1UL, 2UL);

    [Fact]
    public void Compute_AnyInput_StaysWithinTheDocumentedError()
    {
        const ulong Seed = 20_260_101;
        var random = new SplitMix64(Seed);
        for (var i = 0; i < 4_000; i++)
        {
            // The shift spreads inputs over all magnitudes. The error is largest midway between two points.
            var uniform = (random.Next() | 1) >> (int)random.NextBelow(40);
            var error = (BigInteger)FixedPointNegativeLog2.Compute(uniform) - ComputeExact(uniform);
            Assert.True(error >= -RoundingError && error <= LineError + RoundingError,
                $"seed {Seed}: -log2({uniform}) is off by {error} * 2^-40");
        }
    }

    [Fact]
    public void Compute_IsNonIncreasing()
    {
        const ulong Seed = 7;
        var random = new SplitMix64(Seed);
        for (var i = 0; i < 200_000; i++)
        {
            var low = random.Next() >> (int)random.NextBelow(60);
            var high = low + (ulong)random.NextBelow(1L << (int)(1 + random.NextBelow(40)));
            if (high < low) continue;
            Assert.True(FixedPointNegativeLog2.Compute(high) <= FixedPointNegativeLog2.Compute(low),
                $"seed {Seed}: grows between {low} and {high}");
        }
    }

    /// <summary>64 * 2^40 - log2(uniform) * 2^40, by squaring a 200-bit mantissa once for each digit.</summary>
    private static BigInteger ComputeExact(ulong uniform)
    {
        const int Bits = 200;
        var integerPart = BitOperations.Log2(uniform);
        var mantissa = (BigInteger)uniform << (Bits - integerPart);
        BigInteger log = integerPart;
        for (var digit = 0; digit < FixedPointNegativeLog2.FractionBits; digit++)
        {
            mantissa = (mantissa * mantissa) >> Bits;
            var two = mantissa >> (Bits + 1) > 0;
            if (two) mantissa >>= 1;
            log = (log << 1) | (two ? 1 : 0);
        }
        return ((BigInteger)64 << FixedPointNegativeLog2.FractionBits) - log;
    }
}
