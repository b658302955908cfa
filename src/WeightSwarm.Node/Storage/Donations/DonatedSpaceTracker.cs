using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Keeps each donated folder's used and reserved bytes and its write backoff, and computes from them how much space is
/// available. Not thread-safe: <see cref="DonationLedger"/> calls it under its lock.
/// </summary>
internal sealed class DonatedSpaceTracker(
    DonatedFolderProbe probe, IVolumeInspector volumes, UnfreedSpaceTracker unfreed, TimeProvider time)
{
    private readonly Dictionary<Guid, DonatedFolderUsageTracker> _accounts = [];
    private readonly long _started = time.GetTimestamp();

    public DonatedFolderUsageTracker this[Guid donation] => _accounts[donation];

    private TimeSpan Elapsed => time.GetElapsedTime(_started);

    public DonatedFolderUsageTracker? Find(Guid donation) => _accounts.GetValueOrDefault(donation);

    /// <summary>Starts an empty account for a folder, replacing any that it had.</summary>
    public void Open(Guid donation) => _accounts[donation] = new DonatedFolderUsageTracker(donation);

    public void Remove(Guid donation) => _accounts.Remove(donation);

    public void BackOff(Guid donation, TimeSpan initial, TimeSpan max) =>
        Find(donation)?.BackOff(Elapsed, initial, max);

    /// <summary>Probes a folder and returns its status, first measuring its disk usage if that is unknown.</summary>
    public DonatedFolderStatus ComputeStatus(Donation donation)
    {
        var account = _accounts[donation.Id];
        var (state, fault, volume, generation) = probe.Examine(donation);
        if (volume is null) return CreateAwayStatus(account, donation, fault!);
        var isWritable = volume.NotWritableReason is null;
        account.SetVolume(volume);
        try
        {
            if (!account.Counted) account.Recount(donation.Path, CancellationToken.None);
            account.Layout ??= HungFolderGuard.Run(donation.Path, () => DetectLayout(donation.Path, isWritable));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return CreateAwayStatus(account, donation, DonatedFolderFault.FromReadError(donation.Path, e));
        }

        var onVolume = _accounts.Values.Where(a => a.Device == volume.Device).ToList();
        var available = Math.Min(
            donation.QuotaBytes - account.UsedBytes - account.ReservedBytes,
            volume.FreeBytes - volume.ReserveBytes - onVolume.Sum(a => a.ReservedBytes));
        var isPresent = state == DonatedFolderState.Present;
        if (isPresent)
            fault ??= account.GetRemainingBackoff(Elapsed) > TimeSpan.Zero ? DonatedFolderFault.BackingOff
                : account.Layout == DonatedFolderLayout.FullyAllocated ? DonatedFolderFault.NoSparseFiles(donation.Path)
                : null;
        return new DonatedFolderStatus(
            donation, state, fault, account.UsedBytes, account.ReservedBytes, volume.FreeBytes,
            isPresent && fault is null ? Math.Max(0, available - account.MetadataBacklogBytes) : 0)
        {
            MetadataBacklogBytes = account.MetadataBacklogBytes,
            MetadataAvailableBytes = Math.Max(0, available),
            IsSuspended = isPresent && fault is not null,
            UnfreedBytes = onVolume.Sum(a => unfreed.GetBytes(a.Donation)),
            Volume = volume.Device,
            IsWritable = isWritable,
            Generation = generation,
            NeedsRecount = account.NeedsRecount,
        };
    }

    /// <exception cref="InvalidDataException">The folder's marker file cannot be read.</exception>
    private DonatedFolderLayout DetectLayout(string path, bool isWritable)
    {
        if (DonatedFolderMarkerFile.Read(path) is { CutFiles: true }) return DonatedFolderLayout.SliceFiles;
        // The other two layouts are read in the same way.
        if (!isWritable) return DonatedFolderLayout.Sparse;
        try
        {
            return volumes.SupportsSparseFiles(path) ? DonatedFolderLayout.Sparse : DonatedFolderLayout.FullyAllocated;
        }
        catch (IOException e) when (DiskErrorClassifier.IsNoSpace(e))
        {
            // The volume is full, so nothing can be stored whatever the layout.
            return DonatedFolderLayout.Sparse;
        }
    }

    private static DonatedFolderStatus CreateAwayStatus(
        DonatedFolderUsageTracker account, Donation donation, DonatedFolderFault fault)
    {
        account.Invalidate();
        return new DonatedFolderStatus(
            donation, DonatedFolderState.Away, fault, account.UsedBytes, account.ReservedBytes, VolumeFreeBytes: 0,
            AvailableBytes: 0);
    }
}
