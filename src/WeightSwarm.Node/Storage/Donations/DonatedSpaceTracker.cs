using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Keeps each donated folder's used and reserved bytes and its write backoff, and computes from them how much space is
/// available. Not thread-safe: <see cref="DonationLedger"/> calls it under its lock.
/// </summary>
internal sealed class DonatedSpaceTracker(
    DonationProbe probe, IVolumeInspector volumes, UnfreedSpaceTracker unfreed, TimeProvider time,
    Func<LocalModelKey, RecordedFolder?> findRecorded)
{
    private readonly Dictionary<Guid, DonationUsageTracker> _accounts = [];
    private readonly long _started = time.GetTimestamp();

    public DonationUsageTracker this[Guid donation] => _accounts[donation];

    public BorrowedSpace Borrowed { get; } = new();

    private TimeSpan Elapsed => time.GetElapsedTime(_started);

    public DonationUsageTracker? Find(Guid donation) => _accounts.GetValueOrDefault(donation);

    /// <summary>Starts an empty account for a folder, replacing any that it had.</summary>
    public void Open(Guid donation) =>
        _accounts[donation] = new DonationUsageTracker(donation, new DonationUsageCounter(findRecorded));

    public void Remove(Guid donation) => _accounts.Remove(donation);

    public void BackOff(Guid donation, TimeSpan initial, TimeSpan max) =>
        Find(donation)?.BackOff(Elapsed, initial, max);

    /// <summary>Probes a folder and returns its status, first measuring its disk usage if that is unknown.</summary>
    public DonationStatus ComputeStatus(Donation donation)
    {
        var account = _accounts[donation.Id];
        var (state, fault, volume, generation) = probe.Examine(donation);
        if (volume is null) return CreateAwayStatus(account, donation, fault!);
        var isWritable = volume.NotWritableReason is null;
        account.SetVolume(volume);
        try
        {
            if (!account.Counted) account.Recount(donation.Path, CancellationToken.None);
            if (account.Layout is null)
            {
                account.IsPool = volumes.IsPool(donation.Path);
                account.Layout = donation.Disk.Run(() => DetectLayout(donation.Path, isWritable, account.IsPool));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return CreateAwayStatus(account, donation, DonationFault.FromReadError(donation.Path, e));
        }

        var onVolume = _accounts.Values.Where(a => a.Device == volume.Device).ToList();
        var (historyBytes, volumeHistoryBytes) = (account.EvictableBytes, onVolume.Sum(a => a.EvictableBytes));
        var usedBytes = Math.Max(0, account.UsedBytes - historyBytes);
        var freeBytes = volume.FreeBytes + volumeHistoryBytes;
        var inQuota = donation.QuotaBytes - usedBytes - account.ReservedBytes;
        var aboveReserve = freeBytes - volume.ReserveBytes - onVolume.Sum(a => a.ReservedBytes);
        var available = Math.Min(inQuota, aboveReserve);
        var kept = Math.Max(
            account.MetadataBacklogBytes,
            DonationStatus.GetMetadataRoom(Math.Min(donation.QuotaBytes, usedBytes + freeBytes)));
        var borrowedBytes = Borrowed.GetBytes(volume.Device);
        var (spareInQuota, spareOnVolume) = (inQuota - historyBytes - kept, aboveReserve - volumeHistoryBytes - kept);
        var isPresent = state == DonationState.Present;
        if (isPresent)
            fault ??= account.GetRemainingBackoff(Elapsed) > TimeSpan.Zero ? DonationFault.BackingOff
                : account.Layout == DonationLayout.FullyAllocated ? DonationFault.NoSparseFiles(donation.Path)
                : null;
        return new DonationStatus(
            donation, state, fault, usedBytes, account.ReservedBytes, freeBytes,
            isPresent && fault is null ? Math.Max(0, available - kept) : 0)
        {
            RepairAvailableBytes = isPresent && fault is null ? Math.Max(0, available) : 0,
            MetadataBacklogBytes = account.MetadataBacklogBytes,
            MetadataAvailableBytes = Math.Max(0, Math.Min(inQuota, aboveReserve + volume.ReserveBytes / 2)),
            HistoryBytes = historyBytes,
            VolumeHistoryBytes = volumeHistoryBytes,
            SpareBytes = Math.Min(spareInQuota, spareOnVolume),
            ExcessHistoryBytes = -Math.Min(spareInQuota, spareOnVolume + borrowedBytes),
            IsSuspended = isPresent && fault is not null,
            UnfreedBytes = onVolume.Sum(a => unfreed.GetBytes(a.Donation)),
            BorrowedBytes = borrowedBytes,
            Volume = volume.Device,
            IsWritable = isWritable,
            IsPool = account.IsPool,
            Generation = generation,
            NeedsRecount = account.NeedsRecount,
        };
    }

    /// <summary>Deletes as much of a folder's history as exceeds the spare space.</summary>
    public void TrimHistory(Donation donation)
    {
        var account = _accounts[donation.Id];
        if (account.History.Bytes == 0) return;
        if (ComputeStatus(donation) is not { HistoryBytes: > 0, ExcessHistoryBytes: > 0 } status) return;
        foreach (var file in account.History.Evict(status.ExcessHistoryBytes))
        {
            account.Adjust(-file.Bytes, reserved: 0);
            account.Counter.Forget(file.Path);
        }
    }

    /// <exception cref="InvalidDataException">The folder's marker file cannot be read.</exception>
    private DonationLayout DetectLayout(string path, bool isWritable, bool isPool)
    {
        if (DonationMarkerFile.Read(path) is { CutFiles: true }) return DonationLayout.SliceFiles;
        var usual = isPool ? DonationLayout.Pool : DonationLayout.Sparse;
        if (!isWritable) return usual;
        try
        {
            if (!volumes.SupportsSparseFiles(path)) return DonationLayout.FullyAllocated;
            return volumes.CanPunchHoles(path) ? usual : DonationLayout.SliceFiles;
        }
        catch (IOException e) when (Disk.Classify(e) == DiskError.Full)
        {
            // The volume is full, so nothing can be stored whatever the layout.
            return usual;
        }
    }

    private static DonationStatus CreateAwayStatus(
        DonationUsageTracker account, Donation donation, DonationFault fault)
    {
        account.Invalidate();
        return new DonationStatus(
            donation, DonationState.Away, fault, account.UsedBytes, account.ReservedBytes, VolumeFreeBytes: 0,
            AvailableBytes: 0);
    }
}
