using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Whether a donated folder can be used now.</summary>
public enum DonationState
{
    /// <summary>The folder exists and belongs to this node.</summary>
    Present,
    /// <summary>The folder is unreachable or has been replaced. Its data may still be intact.</summary>
    Away,
    /// <summary>The folder is available, and is being emptied because the user has stopped donating it.</summary>
    Returning,
    /// <summary>The folder is available, and is being emptied because its disk failed or is read-only.</summary>
    Draining,
}

/// <summary>
/// The current status of a donated folder. <c>Fault</c> is null unless something prevents normal use. <c>UsedBytes</c>
/// is what is stored, and <c>ReservedBytes</c> what fetches have yet to write. While the folder is unavailable,
/// <c>UsedBytes</c> is the last measurement and <c>VolumeFreeBytes</c> (free for this process) is 0.
/// <c>AvailableBytes</c> is the space for new slices; 0 unless <see cref="AcceptsSlices"/>. All of these count
/// <see cref="HistoryBytes"/> as free space, so that no decision depends on history.
/// </summary>
public sealed record DonationStatus(
    Donation Donation, DonationState State, DonationFault? Fault, long UsedBytes, long ReservedBytes,
    long VolumeFreeBytes, long AvailableBytes)
{
    /// <summary>The fault and its remedy as text; empty if there is none.</summary>
    public string Reason => Fault?.ToString() ?? "";

    /// <summary>
    /// Whether the folder is available but accepts no new slices, because it is not writable, a write failed recently,
    /// or its volume does not support sparse files.
    /// </summary>
    public bool IsSuspended { get; init; }

    /// <summary>
    /// Bytes of recovery metadata (the files needed to restore models from this disk alone) that are unwritten for lack
    /// of space, or have yet to arrive. Space that becomes free goes to them before any model slice.
    /// </summary>
    internal long MetadataBacklogBytes { get; init; }

    /// <summary>
    /// Bytes that recovery metadata may still use without exceeding the quota or taking more than half of the
    /// volume's free-space reserve. May be positive even if the folder accepts no slices.
    /// </summary>
    internal long MetadataAvailableBytes { get; init; }

    /// <summary>The space taken by the folder's history, which is deleted when anything else needs it.</summary>
    public long HistoryBytes { get; init; }

    /// <summary>The <see cref="HistoryBytes"/> of all donated folders on the volume.</summary>
    public long VolumeHistoryBytes { get; init; }

    /// <summary>The bytes that further history may use; may be negative.</summary>
    internal long SpareBytes { get; init; }

    /// <summary>The bytes of history that must go; zero or negative if none. A read's buffer displaces none.</summary>
    internal long ExcessHistoryBytes { get; init; }

    /// <summary>As <see cref="AvailableBytes"/>, plus the room kept for metadata, which a repair may use.</summary>
    internal long RepairAvailableBytes { get; init; }

    /// <summary>
    /// Bytes deleted from the volume's donated folders that have not appeared as free space: see
    /// <see cref="UnfreedSpaceTracker"/>.
    /// </summary>
    internal long UnfreedBytes { get; init; }

    /// <summary>The volume's <see cref="BorrowedSpace"/>.</summary>
    internal long BorrowedBytes { get; init; }

    /// <summary>The bytes by which the volume is below its reserve, apart from what reads have borrowed.</summary>
    internal long ReserveShortfallBytes => Donation.ReserveBytes - VolumeFreeBytes - BorrowedBytes;

    /// <summary>Whether the folder is available, and its volume has less free space than the reserve.</summary>
    internal bool IsLowOnSpace => State != DonationState.Away && ReserveShortfallBytes > 0;

    /// <summary>The folder's <see cref="VolumeInfo.Device"/>; 0 while it is unavailable.</summary>
    internal ulong Volume { get; init; }

    /// <summary>Whether the folder is available and this process may write to it.</summary>
    public bool IsWritable { get; init; }

    /// <summary>Whether the folder is available, and on a pool of disks such as mergerfs.</summary>
    internal bool IsPool { get; init; }

    /// <summary>The marker file's counter for <see cref="BackupRollbackDetector"/>; 0 while unavailable.</summary>
    internal long Generation { get; init; }

    /// <summary>Whether <see cref="UsedBytes"/> may be too high, and should be measured again.</summary>
    internal bool NeedsRecount { get; init; }

    /// <summary>Whether new slices may be stored there, space permitting.</summary>
    public bool AcceptsSlices => State == DonationState.Present && !IsSuspended;

    /// <summary>
    /// Returns the bytes that new slices leave free for later commits and other recovery metadata, in a folder of the
    /// given size: a hundredth, up to 1 GiB.
    /// </summary>
    public static long GetMetadataRoom(long folderBytes) => Math.Min(folderBytes / 100, 1L << 30);
}
