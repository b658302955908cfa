using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Size and state of the volume that holds a folder. <c>FreeBytes</c> excludes blocks reserved for root. <c>Device</c>
/// is equal for all folders that share the volume's space, and may change after a remount. <c>NotWritableReason</c> is
/// null if the folder is writable.
/// </summary>
public sealed record VolumeInfo(long TotalBytes, long FreeBytes, ulong Device, string? NotWritableReason)
{
    /// <summary>Whether the volume is mounted read-only, at least for this process.</summary>
    internal bool IsReadOnly { get; init; }

    /// <summary>Whether it is read-only only in the service's sandbox, which says nothing about the disk.</summary>
    internal bool IsSandboxed { get; init; }

    /// <summary>
    /// Space kept free for the user: 2% of the volume, at most 5 GiB. A fixed size would take up all of a small
    /// volume.
    /// </summary>
    public long ReserveBytes => Math.Min(5L << 30, TotalBytes / 50);

    /// <summary>Says why a quota can never fit beside the bytes already donated here; null if it can.</summary>
    public string? ExplainTooLarge(long quotaBytes, string path, long donatedBytes)
    {
        var maxQuota = Math.Max(0, TotalBytes - ReserveBytes - donatedBytes);
        if (quotaBytes <= maxQuota) return null;
        var others = donatedBytes == 0 ? "" : $" and {ByteSize.Format(donatedBytes)} is already donated";
        var remedy = maxQuota == 0 ? "Choose another disk"
            : $"Donate at most {ByteSize.FormatAtMost(maxQuota)} ({maxQuota} bytes)";
        return $"{ByteSize.Format(quotaBytes)} does not fit on the volume of {path}: its size is " +
            $"{ByteSize.Format(TotalBytes)}, of which {ByteSize.Format(ReserveBytes)} is kept free{others}. {remedy}";
    }
}

/// <summary>Reads the size, free space and capabilities of the volume that holds a folder. Thread-safe.</summary>
public interface IVolumeInspector
{
    /// <summary>Returns a folder's volume; null if the folder is missing or its volume reports an error.</summary>
    /// <exception cref="IOException">The process has no free file descriptor, or the disk hangs.</exception>
    VolumeInfo? GetVolume(string folder);

    /// <summary>Tests whether a folder supports sparse files by writing a small file to it.</summary>
    /// <exception cref="IOException">The test file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">This process has no write permission.</exception>
    bool SupportsSparseFiles(string folder);

    /// <summary>Tests whether part of a file can be freed, by writing a small file to a folder.</summary>
    /// <inheritdoc cref="SupportsSparseFiles"/>
    bool CanPunchHoles(string folder);

    /// <summary>Whether a folder, given by its real path, is on a pool such as mergerfs.</summary>
    bool IsPool(string folder);
}

/// <summary>Asks the kernel about real volumes.</summary>
public sealed class LinuxVolumeInspector : IVolumeInspector
{
    /// <inheritdoc/>
    public VolumeInfo? GetVolume(string folder)
    {
        try
        {
            if (DiskFiles.ReadMetadata(folder) is not { Kind: FileKind.Folder }) return null;
            var (total, free) = DiskFiles.GetSpace(folder);
            var isReadOnly = DiskFiles.IsReadOnly(folder);
            return new VolumeInfo(total, free, DiskFiles.GetVolumeId(folder), DiskFiles.GetWriteError(folder))
            {
                IsReadOnly = isReadOnly,
                IsSandboxed = isReadOnly && ServiceSandbox.Detect().IsWriteProtected(folder),
            };
        }
        catch (Exception e) when (
            Disk.IsError(e) && Disk.Classify(e) is not (DiskError.TooManyOpenFiles or DiskError.NotResponding))
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public bool SupportsSparseFiles(string folder) => DiskFiles.SupportsSparseFiles(folder);

    /// <inheritdoc/>
    public bool CanPunchHoles(string folder) => DiskFiles.CanPunchHoles(folder);

    /// <inheritdoc/>
    public bool IsPool(string folder) => MountEntry.Find(folder) is { IsPool: true };
}
