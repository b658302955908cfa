using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Whether a donation can be used now.</summary>
internal enum DonationState
{
    /// <summary>The folder is there and is this node's.</summary>
    Present,
    /// <summary>
    /// It cannot be reached, or is not the folder that it was. That says nothing about what it holds.
    /// </summary>
    Away,
    /// <summary>Present, and being given back.</summary>
    Returning,
    /// <summary>Present, and being emptied because its disk failed.</summary>
    Draining,
}

/// <summary>One donation as it stands now.</summary>
/// <param name="Donation">Which.</param>
/// <param name="State">Whether it can be used.</param>
/// <param name="Fault">Why it is away, drained or rests; null: it does not.</param>
/// <param name="UsedBytes">What lies in it, by blocks; while away, what was last counted.</param>
/// <param name="ReservedBytes">Still to come of slices that are being fetched into it.</param>
/// <param name="VolumeTotalBytes">Size of the volume; 0 while away.</param>
/// <param name="VolumeFreeBytes">Free on the volume for this process; 0 while away.</param>
/// <param name="RoomBytes">What another slice may take; 0 unless present.</param>
internal sealed record DonationStatus(
    Donation Donation, DonationState State, DonationFault? Fault, long UsedBytes, long ReservedBytes,
    long VolumeTotalBytes, long VolumeFreeBytes, long RoomBytes)
{
    /// <summary>The fault in words, with the remedy; empty for none.</summary>
    public string Reason => Fault?.ToString() ?? "";

    /// <summary>Present, and takes nothing, whatever is deleted there: its volume refused a write a while ago, or gives
    /// files more than is written.</summary>
    public bool Rests { get; init; }

    /// <summary>Recovery metadata that did not fit yet, in bytes. It gets free space before any slice does.</summary>
    public long MetadataBacklogBytes { get; init; }

    /// <summary>The bytes that quota and reserve leave for recovery metadata, even while no slices are taken.</summary>
    public long MetadataRoomBytes { get; init; }

    /// <summary>Which volume it lies on (<see cref="VolumeFacts.Device"/>); 0 while away.</summary>
    public ulong Volume { get; init; }
}
