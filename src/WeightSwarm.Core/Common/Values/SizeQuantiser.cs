using System.Numerics;

namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// Rounds sizes in node records down to two steps per power of two (1, 1.5, 2, 3, 4, …), so that records and rendezvous
/// weights do not change with every block written.
/// </summary>
internal static class SizeQuantiser
{
    /// <summary>Returns the largest step not above <paramref name="bytes"/>, or 0 if there is none.</summary>
    public static long Quantise(long bytes)
    {
        if (bytes < 2) return Math.Max(bytes, 0);
        var power = 1L << BitOperations.Log2((ulong)bytes);
        return bytes - power >= power >> 1 ? power + (power >> 1) : power;
    }

    /// <summary>Returns the largest size that is rounded to the same step as <paramref name="bytes"/>.</summary>
    public static long GetUpperBound(long bytes) =>
        bytes < 2 ? Quantise(bytes) : Quantise(bytes) - 1 + (1L << BitOperations.Log2((ulong)bytes) >> 1);
}
