using System.Numerics;

namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// Rounds the disk sizes that a node publishes, so that neither its gossip record nor its weight in rendezvous hashing
/// changes with every block written.
/// </summary>
internal static class AdvertisedDiskSizeRounder
{
    /// <summary>Rounds down to the nearest 2^n or 1.5 × 2^n (…, 8, 12, 16, 24, …); 0 for a size of 0 or less.</summary>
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
