using System.Numerics;

namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// Rounds the byte counts that a node publishes down to a power of two, or 1.5 times one. Its published record and its
/// weight in rendezvous hashing then do not change with every block written.
/// </summary>
internal static class SizeQuantiser
{
    /// <summary>Rounds a size down to a power of two, or 1.5 times one. Returns 0 for a size of 0 or less.</summary>
    public static long Quantise(long bytes)
    {
        if (bytes < 2) return Math.Max(bytes, 0);
        var power = 1L << BitOperations.Log2((ulong)bytes);
        return bytes - power >= power >> 1 ? power + (power >> 1) : power;
    }

    /// <summary>Returns the largest size that rounds down to the same value as <paramref name="bytes"/>.</summary>
    public static long GetUpperBound(long bytes) =>
        bytes < 2 ? Quantise(bytes) : Quantise(bytes) - 1 + (1L << BitOperations.Log2((ulong)bytes) >> 1);
}
