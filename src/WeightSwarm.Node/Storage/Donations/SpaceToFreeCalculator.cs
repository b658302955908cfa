using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Computes how much data must leave a donated folder: all of it after <c>donate 0</c>, a drain of the node or a disk
/// failure, and otherwise enough to meet the quota and the volume's free-space reserve.
/// </summary>
internal static class SpaceToFreeCalculator
{
    /// <summary>
    /// Returns how much space must be freed in a donated folder, and why; null if none, or if the folder is
    /// unavailable. Expendable data, such as trash, is deleted first and so counts as free. The list of stored slices
    /// is requested only if space must be freed.
    /// </summary>
    public static FreeUpSpaceRequest? Compute(
        DonationStatus status, long spareBytes, bool isDraining,
        Func<Guid, ImmutableSortedDictionary<Hash256, SliceSet>> getHeldSlices)
    {
        if (status.State == DonationState.Away || GetRequiredRelease(status, spareBytes, isDraining) is not { } wanted)
            return null;
        var held = getHeldSlices(status.Donation.Id);
        return held.IsEmpty ? null
            : new FreeUpSpaceRequest(status.Donation.Path, wanted.Reason, wanted.Bytes, DeadlineUnixMs: null, held)
            {
                // Nobody needs this space, and a copy on a failing disk is better than none.
                NeedsTarget = wanted.Reason == ReleaseReason.DiskFault,
            };
    }

    /// <summary>
    /// Returns how many bytes a donated folder must free to meet its quota and its volume's free-space reserve; zero or
    /// negative if none. Data in the trash counts as used, and deleted data as free even if the volume still keeps it.
    /// Unwritten recovery metadata counts towards the quota, so that the trash makes way for it.
    /// </summary>
    public static long GetExcessBytes(DonationStatus status) =>
        status.State == DonationState.Away ? 0 : Math.Max(
        status.Donation.Returning ? 0 : status.UsedBytes + status.MetadataBacklogBytes - status.Donation.QuotaBytes,
        status.ReserveShortfallBytes - status.UnfreedBytes);

    private static (ReleaseReason Reason, long Bytes)? GetRequiredRelease(
        DonationStatus status, long spareBytes, bool isDraining)
    {
        var donation = status.Donation;
        if (donation.Returning || isDraining) return (ReleaseReason.Drain, long.MaxValue);
        if (status.State == DonationState.Draining) return (ReleaseReason.DiskFault, long.MaxValue);
        var over = status.UsedBytes - spareBytes - donation.QuotaBytes;
        if (over > 0) return (ReleaseReason.Shrink, over);
        var low = status.ReserveShortfallBytes - status.UnfreedBytes - spareBytes;
        return low > 0 ? (ReleaseReason.LowSpace, low) : null;
    }
}
