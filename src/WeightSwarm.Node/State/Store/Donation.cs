using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.State.Store;

/// <summary>A folder whose disk space the owner lends to the network for storing replicas. Immutable.</summary>
/// <param name="Id">Also stored in the folder's marker file, which ties the folder to this node.</param>
/// <param name="Path">Absolute path, with links resolved.</param>
/// <param name="QuotaBytes">Maximum size of its contents, counted in allocated blocks.</param>
/// <param name="ReserveBytes">Space on the volume to leave free for the owner.</param>
/// <param name="CreatedMs">Unix milliseconds.</param>
/// <param name="Returning">Whether the owner is taking it back: it accepts nothing new, and its replicas move to
/// other nodes.</param>
/// <param name="Drain">The handover of its replicas after a disk failure; null if the disk is healthy.</param>
public sealed record Donation(
    Guid Id, string Path, long QuotaBytes, long ReserveBytes, long CreatedMs, bool Returning,
    FailedDiskHandover? Drain = null)
{
    /// <summary>
    /// The <see cref="JumpResistantClock"/> time after which data over this folder's quota is deleted even if it has
    /// no replicas elsewhere; null for never.
    /// </summary>
    public long? DeadlineMs { get; init; }

    /// <summary>Runs operations on the folder with a timeout.</summary>
    public Disk Disk => Disk.Of(Path);

    /// <summary>Returns this donated folder with new limits, cancelling any handover.</summary>
    internal Donation Renew(long quotaBytes, long reserveBytes, long? deadlineMs) => this with
    {
        QuotaBytes = quotaBytes,
        ReserveBytes = reserveBytes,
        Returning = false,
        Drain = null,
        DeadlineMs = deadlineMs,
    };
}

/// <summary>
/// The state of a donated folder whose disk has failed: it accepts no new data, and its replicas are moved to other
/// storage. <c>SinceMs</c> is in Unix milliseconds, and <c>Reason</c> describes the failure.
/// </summary>
public sealed record FailedDiskHandover(long SinceMs, string Reason);
