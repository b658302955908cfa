using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Moves a file that cannot grow to another disk of its pool. A pool reports the free space of all its disks, but
/// chooses a disk only when a file is created.
/// </summary>
public static class PoolFileMover
{
    /// <summary>
    /// Moves a closed file through a temporary path in the same donated folder. Leaves the file as it is outside a
    /// pool, and if the pool offers no disk with room for it.
    /// </summary>
    public static async Task TryMoveAsync(
        DonationStatus status, string path, string scratch, CancellationToken cancellation)
    {
        if (!status.IsPool) return;
        try
        {
            await status.Donation.Disk.RunAsync(() =>
            {
                if (DiskFiles.ReadMetadata(path) is { Kind: FileKind.File, Links: 1 } file
                    && file.AllocatedBytes < status.VolumeFreeBytes - status.Donation.ReserveBytes)
                    DiskFiles.Rewrite(path, scratch, cancellation);
            }, Disk.NoLimit);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // The caller has reported the full disk, and tries again after its next failed write.
        }
    }
}
