using System.Numerics;

namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// Rounds the disk sizes that a node publishes, so that its gossip record does not change with every block written.
/// Other nodes decide from them whether a copy fits, so the error is at most 3 %.
/// </summary>
internal static class AdvertisedDiskSizeRounder
{
    private const int SignificantBits = 6;

    /// <summary>Rounds down to six significant bits (…, 62, 63, 64, 66, …); 0 for a size of 0 or less.</summary>
    public static long Quantise(long bytes) => bytes <= 0 ? 0 : bytes - bytes % GetStep(bytes);

    /// <summary>Returns the largest size that rounds down to the same value as <paramref name="bytes"/>.</summary>
    public static long GetUpperBound(long bytes) => bytes <= 0 ? 0 : Quantise(bytes) + (GetStep(bytes) - 1);

    private static long GetStep(long bytes) =>
        1L << Math.Max(0, BitOperations.Log2((ulong)bytes) + 1 - SignificantBits);
}
