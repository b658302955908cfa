using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Whether a donated folder can be used now.</summary>
internal enum DonatedFolderState
{
    /// <summary>The folder exists and belongs to this node.</summary>
    Present,
    /// <summary>The folder is unreachable or has been replaced. Its data may still be intact.</summary>
    Away,
    /// <summary>The folder is available, and its space is being given back to its owner.</summary>
    Returning,
    /// <summary>The folder is available, and is being emptied because its disk failed or is read-only.</summary>
    Draining,
}

/// <summary>The current status of a donated folder.</summary>
/// <param name="Donation">The donation.</param>
/// <param name="State">Whether it can be used.</param>
/// <param name="Fault">What prevents its normal use; otherwise null.</param>
/// <param name="UsedBytes">Allocated bytes; while away, the last measured value.</param>
/// <param name="ReservedBytes">Bytes still to be written for slices being fetched.</param>
/// <param name="VolumeFreeBytes">Free space available to this process; 0 while away.</param>
/// <param name="AvailableBytes">Space available for new slices; 0 unless present.</param>
internal sealed record DonatedFolderStatus(
    Donation Donation, DonatedFolderState State, DonatedFolderFault? Fault, long UsedBytes, long ReservedBytes,
    long VolumeFreeBytes, long AvailableBytes)
{
    /// <summary>The fault and its remedy as text; empty if there is none.</summary>
    public string Reason => Fault?.ToString() ?? "";

    /// <summary>
    /// Whether the donation is available but accepts no new data regardless of free space, because it is not writable,
    /// a write failed recently, or its volume does not support sparse files.
    /// </summary>
    public bool IsSuspended { get; init; }

    /// <summary>
    /// Bytes of recovery metadata (the files needed to restore models from this disk alone) that are unwritten for lack
    /// of space. Space that becomes free goes to them before any model slice.
    /// </summary>
    public long MetadataBacklogBytes { get; init; }

    /// <summary>
    /// Bytes available for the metadata that lets models be restored from this disk alone. Limited by the folder's
    /// quota and the space that the owner keeps free. May be positive even if the folder accepts no model slices.
    /// </summary>
    public long MetadataAvailableBytes { get; init; }

    /// <summary>The donation's <see cref="VolumeInfo.Device"/>; 0 while it is unavailable.</summary>
    public ulong Volume { get; init; }

    /// <summary>Whether the folder is available and this process may write to it.</summary>
    public bool IsWritable { get; init; }

    /// <summary>
    /// A counter stored in the folder's marker file to detect that the folder was rolled back to an older state; 0
    /// while the folder is unavailable.
    /// </summary>
    public long Generation { get; init; }

    /// <summary>
    /// Whether the folder's recorded disk usage is an overestimate that measuring it again would correct.
    /// </summary>
    public bool NeedsRecount { get; init; }

    /// <summary>Whether new slices may be stored there, space permitting.</summary>
    public bool AcceptsSlices => State == DonatedFolderState.Present && !IsSuspended;
}
