using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Tracks this node's donated folders: their quotas, availability and free space. Every write is limited by the owner's
/// quota and free-space reserve. Thread-safe; calls perform disk I/O.
/// </summary>
internal sealed class DonationLedger
{
    private static readonly DonatedFolderFault _backoffFault = new(
        DonatedFolderFaultCause.BackingOff, "a write to its volume failed", "downloads to it are paused for a while");

    private readonly Lock _lock = new();
    private readonly DonatedFolderStore _store;
    private readonly DonatedFolderValidator _rules;
    private readonly NodeId _self;
    private readonly IVolumeInspector _volumes;
    private readonly TimeProvider _time;
    private readonly long _started;
    private readonly Dictionary<Guid, DonatedFolderUsageTracker> _accounts = [];
    private ImmutableArray<Donation> _donations;

    /// <summary>
    /// Loads the donations from the store. <paramref name="stateFolder"/> must be absolute and must exist; its
    /// subfolder "donation" is the default donation.
    /// </summary>
    public DonationLedger(
        DonatedFolderStore store, NodeId self, string stateFolder, IVolumeInspector volumes, TimeProvider time)
    {
        (_store, _self, _volumes, _time, _started) = (store, self, volumes, time, time.GetTimestamp());
        _rules = new DonatedFolderValidator(self, stateFolder, volumes);
        _donations = [.. store.List()];
        foreach (var donation in _donations) _accounts[donation.Id] = new DonatedFolderUsageTracker(donation.Id);
    }

    /// <summary>
    /// Donates a folder, changes a donation's quota, or starts giving the space back to its owner (quota 0). The change
    /// is on disk when the call returns.
    /// </summary>
    /// <param name="quotaBytes">0 or more.</param>
    /// <param name="path">Absolute; null or empty for the default. Created if missing. If the folder belongs to another
    /// user, the service's own subfolder is used.</param>
    /// <param name="deadlineMs">Unix time in milliseconds after which excess slices are deleted without waiting for
    /// other nodes; null to wait indefinitely.</param>
    public DonateResult Donate(long quotaBytes, string? path, long? deadlineMs = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(quotaBytes);
        var wanted = string.IsNullOrEmpty(path) ? _rules.DefaultPath : path;
        if (!Path.IsPathRooted(wanted))
            return DonateResult.Reject(
                DonateOutcome.BadPath, $"{wanted} is not an absolute path: it must start with /");
        lock (_lock)
        {
            var known = Find(wanted);
            if (quotaBytes == 0) return StartReturn(known, wanted, deadlineMs);
            return known is null
                ? Create(quotaBytes, ServiceSandbox.ResolveServiceFolder(DonatedFolderPaths.Resolve(wanted)))
                : ChangeQuota(known, quotaBytes, deadlineMs);
        }
    }

    internal string DefaultPath => _rules.DefaultPath;

    /// <summary>Returns the error that <see cref="TakeOver"/> would fail with, or null if it would succeed.</summary>
    internal DonateResult? CheckTakeOver(long quotaBytes, ExistingDonatedFolder folder) =>
        _rules.CheckTakeOver(quotaBytes, folder, _donations);

    /// <summary>
    /// Makes an existing donated folder that no daemon is using belong to this node. The change is on disk when the
    /// call returns.
    /// </summary>
    /// <exception cref="IOException">The marker cannot be written.</exception>
    internal DonateResult TakeOver(long quotaBytes, ExistingDonatedFolder folder)
    {
        lock (_lock)
        {
            if (CheckTakeOver(quotaBytes, folder) is { } rejection) return rejection;
            var known = _donations.FirstOrDefault(d => d.Path == folder.Path);
            var id = known?.Id ?? folder.Marker?.Donation ?? Guid.NewGuid();
            var marker = DonatedFolderMarkerFile.Create(_self, id) with
            {
                CutFiles = folder.CutFiles,
                QuotaBytes = quotaBytes,
                // A marker that is ahead of the store forces re-verification of everything recorded for this folder.
                Generation = known is null ? 0 : _store.GetGeneration(id) + 1,
            };
            marker.Write(folder.Path);
            var donation = new Donation(
                id, folder.Path, quotaBytes, _volumes.GetVolume(folder.Path)?.ReserveBytes ?? 0,
                known?.CreatedMs ?? _time.GetUtcNow().ToUnixTimeMilliseconds(), Returning: false);
            _accounts.TryAdd(id, new DonatedFolderUsageTracker(id));
            Save(donation);
            return CreateResult(DonateOutcome.Created, donation, $"took over {folder.Path}");
        }
    }

    /// <summary>
    /// Returns the existing donated folder that <see cref="Donate"/> would change for this path; null if it would
    /// create a new one.
    /// </summary>
    public Donation? Find(string? path)
    {
        var wanted = string.IsNullOrEmpty(path) ? _rules.DefaultPath : path;
        lock (_lock)
        {
            var real = DonatedFolderPaths.Resolve(wanted);
            return _donations.FirstOrDefault(d => d.Path == real)
                ?? _donations.FirstOrDefault(d => d.Path == Path.TrimEndingDirectorySeparator(wanted))
                ?? _donations.FirstOrDefault(d => d.Path == Path.Combine(real, ServiceSandbox.Subfolder));
        }
    }

    /// <summary>
    /// Returns the largest quota, in bytes, that a donation at the path (as for <see cref="Donate"/>) could use now:
    /// its current usage plus the volume's free space, minus the reserve and the unused quotas of other donations.
    /// Returns 0 if there is no such folder.
    /// </summary>
    public long GetMaxQuota(string? path)
    {
        lock (_lock)
        {
            var real = DonatedFolderPaths.Resolve(string.IsNullOrEmpty(path) ? _rules.DefaultPath : path);
            if (_volumes.GetVolume(DonatedFolderPaths.FindNearestExisting(real)) is not { } volume) return 0;
            var here = _donations.Where(d => _rules.GetVolume(d.Path)?.Device == volume.Device).Select(ComputeStatus)
                .ToList();
            var own = here.FirstOrDefault(
                s => s.Donation.Path == real || s.Donation.Path == Path.Combine(real, ServiceSandbox.Subfolder));
            var committed = here.Where(s => s != own).Sum(s => Math.Max(0, s.Donation.QuotaBytes - s.UsedBytes));
            return Math.Max(0, (own?.UsedBytes ?? 0) + volume.FreeBytes - volume.ReserveBytes - committed);
        }
    }

    /// <summary>
    /// Recovers the default donation from its marker file after the database's list of donations was lost. If the
    /// marker has no quota, the quota is set to the current usage, so nothing new is stored.
    /// </summary>
    public void RecoverDefault()
    {
        var path = _rules.DefaultPath;
        try
        {
            if (_donations.Any(d => d.Path == path) || DonatedFolderMarkerFile.Read(path) is not { } marker) return;
            if (marker.Node == _self.ToString())
                Donate(
                    Math.Max(marker.QuotaBytes, DonatedFolderStructure.CountBytes(path, CancellationToken.None)), path);
        }
        catch (InvalidDataException)
        {
            // The marker is unreadable; the owner can donate the folder again.
        }
    }

    /// <summary>Returns the current status of every donation, oldest first.</summary>
    public ImmutableArray<DonatedFolderStatus> GetStatus()
    {
        lock (_lock) return [.. _donations.Select(ComputeStatus)];
    }

    /// <summary>Returns the current status of a donation; null if it is unknown.</summary>
    public DonatedFolderStatus? GetStatus(Guid id)
    {
        lock (_lock) return _donations.FirstOrDefault(d => d.Id == id) is { } donation ? ComputeStatus(donation) : null;
    }

    /// <summary>Total quota of the donated folders, except those being given back or on a failing disk.</summary>
    public long DonatedBytes => _donations.Where(d => !d.Returning && d.Drain is null).Sum(d => d.QuotaBytes);

    /// <summary>
    /// Chooses a donation with space for a slice: one of <paramref name="preferred"/> (those that already hold the
    /// model) if possible, otherwise the one with the most space. Returns null if the slice fits nowhere.
    /// </summary>
    public Donation? Choose(long bytes, IReadOnlyCollection<Guid>? preferred = null) => GetStatus()
        .Where(s => s.State == DonatedFolderState.Present && s.AvailableBytes >= bytes)
        .OrderByDescending(s => preferred?.Contains(s.Donation.Id) == true)
        .ThenByDescending(s => s.AvailableBytes)
        .ThenBy(s => s.Donation.Path, StringComparer.Ordinal)
        .FirstOrDefault()?.Donation;

    public bool UsesSliceFiles(Guid donation)
    {
        lock (_lock) return _accounts.GetValueOrDefault(donation)?.Form == DonatedFolderLayout.SliceFiles;
    }

    /// <summary>Reserves space for a slice that is about to be fetched; null if there is not enough.</summary>
    public SpaceReservation? TryReserve(Guid donation, long bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bytes);
        lock (_lock)
            return GetStatus(donation) is { State: DonatedFolderState.Present } status && status.AvailableBytes >= bytes
                ? new SpaceReservation(_accounts[donation], bytes)
                : null;
    }

    /// <summary>Reserves space for recovery metadata; null if the donation is unavailable or too full.</summary>
    internal SpaceReservation? TryReserveMetadata(Guid donation, long bytes)
    {
        lock (_lock)
            return GetStatus(donation) is { State: not DonatedFolderState.Away } status
                && status.MetadataAvailableBytes >= bytes
                ? new SpaceReservation(_accounts[donation], bytes)
                : null;
    }

    internal void SetMetadataBacklog(Guid donation, long bytes)
    {
        lock (_lock) _accounts.GetValueOrDefault(donation)?.MetadataBacklogBytes = bytes;
    }

    /// <summary>
    /// Records a write that failed despite apparent free space (out of inodes, over a system quota, or a broken disk).
    /// The donation reports no space during a backoff that doubles from <paramref name="initialBackoff"/> up to
    /// <paramref name="maxBackoff"/>, until <see cref="OnWriteSucceeded"/> resets it.
    /// </summary>
    public void OnWriteFailed(Guid donation, TimeSpan initialBackoff, TimeSpan maxBackoff)
    {
        lock (_lock) _accounts.GetValueOrDefault(donation)?.BackOff(Elapsed, initialBackoff, maxBackoff);
    }

    /// <summary>Records that a slice was written durably, which resets the backoff.</summary>
    public void OnWriteSucceeded(Guid donation)
    {
        lock (_lock) _accounts.GetValueOrDefault(donation)?.ResetBackoff();
    }

    /// <summary>Adjusts a donation's usage after a file was written (positive) or deleted (negative).</summary>
    public void AddUsed(Guid donation, long deltaBytes)
    {
        lock (_lock)
            if (_accounts.TryGetValue(donation, out var account))
                account.Adjust(deltaBytes, reserved: 0);
    }

    /// <summary>
    /// Measures the donation's disk usage again on the thread pool. Returns the bytes used, or null if the donation is
    /// unknown or unavailable.
    /// </summary>
    public Task<long?> RecountAsync(Guid donation, CancellationToken cancellation) => Task.Run(
        () =>
        {
            DonatedFolderUsageTracker? account;
            DonatedFolderStatus? status;
            lock (_lock)
            {
                account = _accounts.GetValueOrDefault(donation);
                status = GetStatus(donation);
            }
            return account is null || status is null or { State: DonatedFolderState.Away }
                ? (long?)null
                : account.Recount(status.Donation.Path, cancellation);
        },
        cancellation);

    /// <summary>
    /// Removes a donated folder that was given back to its owner. Deletes its empty subfolders, and its marker file if
    /// no other files remain. Returns false and does nothing while the database still lists a model in the folder.
    /// </summary>
    public bool Forget(Guid id)
    {
        lock (_lock)
        {
            if (_donations.FirstOrDefault(d => d.Id == id) is not { } donation) return true;
            if (!_store.Delete(id)) return false;
            _donations = _donations.Remove(donation);
            _accounts.Remove(id);
            if (_rules.CheckMarker(donation) is not null) return true;
            if (Directory.Exists(DonatedFolderStructure.GetQuarantineFolder(donation.Path)))
                Directory.Delete(DonatedFolderStructure.GetQuarantineFolder(donation.Path), recursive: true);
            foreach (var folder in new[] { DonatedFolderStructure.GetModelsFolder(donation.Path),
                DonatedFolderStructure.GetTrashFolder(donation.Path) })
                if (Directory.Exists(folder) && !Directory.EnumerateFileSystemEntries(folder).Any())
                    Directory.Delete(folder);
            // Keep the marker so that this node can donate the remaining files again without a take-over.
            if (Directory.Exists(DonatedFolderStructure.GetModelsFolder(donation.Path))) return true;
            File.Delete(DonatedFolderStructure.GetReadmePath(donation.Path));
            File.Delete(DonatedFolderMarkerFile.GetPath(donation.Path));
            return true;
        }
    }

    /// <summary>
    /// Handles a disk failure by emptying every donated folder on the same volume. The folders accept nothing new, and
    /// their data moves to other nodes. They stay <see cref="DonatedFolderState.Draining"/> until donated again.
    /// Durable on return. Returns the folders that were not already draining.
    /// </summary>
    public ImmutableArray<Donation> DrainVolume(Guid donation, string reason)
    {
        lock (_lock)
        {
            var device = _accounts.GetValueOrDefault(donation)?.Device;
            var drain = new FailedDiskEvacuation(_time.GetUtcNow().ToUnixTimeMilliseconds(), reason);
            var failed = _donations
                .Where(d => d.Id == donation || device is not null && _accounts[d.Id].Device == device)
                .Where(d => d.Drain is null).Select(d => d with { Drain = drain }).ToImmutableArray();
            foreach (var each in failed) Save(each);
            return failed;
        }
    }

    /// <summary>
    /// Increments the donation's generation counter (which detects a stale database), first in the database and then in
    /// the marker file. Called at startup, when its volume comes back, and before verified data is deleted. Durable on
    /// return.
    /// </summary>
    /// <returns>True if the marker was ahead: the store is a stale copy, and its records of this folder cannot be
    /// trusted.</returns>
    /// <exception cref="IOException">The marker cannot be read or written.</exception>
    public bool IncrementGeneration(Guid id)
    {
        lock (_lock)
        {
            if (_donations.FirstOrDefault(d => d.Id == id) is not { } donation) return false;
            if (_rules.CheckMarker(donation) is { } fault) throw new IOException(fault.ToString());
            var marker = DonatedFolderMarkerFile.Read(donation.Path)!;
            var known = _store.GetGeneration(id);
            var next = Math.Max(known, marker.Generation) + 1;
            _store.SaveGeneration(id, next);
            (marker with { Generation = next, QuotaBytes = donation.QuotaBytes }).Write(donation.Path);
            return marker.Generation > known;
        }
    }

    private DonateResult Create(long quota, string path)
    {
        var ancestor = DonatedFolderPaths.FindNearestExisting(path);
        if (_volumes.GetVolume(ancestor) is not { } volume)
            return DonateResult.Reject(DonateOutcome.BadPath, $"{ancestor} is not a folder: choose another path");
        Guid? ownId = null;
        var rejection = _rules.CheckOverlap(path, _donations)
            ?? _rules.CheckContents(quota, path, _donations, out ownId)
            ?? _rules.CheckSize(quota, path, volume, _donations);
        if (rejection is not null) return rejection;
        var created = _time.GetUtcNow().ToUnixTimeMilliseconds();
        var id = ownId ?? Guid.NewGuid();
        var donation = new Donation(id, path, quota, volume.ReserveBytes, created, Returning: false);
        if (PrepareFolder(donation) is { } reason)
            return DonateResult.Reject(
                DonateOutcome.NotWritable,
                $"{path} is not writable ({reason}): choose a folder that this user can write to");
        _accounts[donation.Id] = new DonatedFolderUsageTracker(donation.Id);
        Save(donation);
        return CreateResult(DonateOutcome.Created, donation, $"donated {ByteSize.Format(quota)} in {path}");
    }

    private DonateResult ChangeQuota(Donation known, long quota, long? deadlineMs)
    {
        var (_, fault, volume) = _rules.Examine(known);
        if (volume is null)
            return DonateResult.Reject(DonateOutcome.Away, $"the donation {known.Path} is unavailable: {fault}");
        if (_rules.CheckSize(quota, known.Path, volume, _donations.Remove(known)) is { } rejection) return rejection;
        var donation = known with
        {
            QuotaBytes = quota,
            ReserveBytes = volume.ReserveBytes,
            Returning = false,
            Drain = null,
            DeadlineMs = deadlineMs,
        };
        Save(donation);
        _accounts[donation.Id].ResetBackoff();
        return CreateResult(
            DonateOutcome.QuotaChanged, donation,
            $"changed the donation {known.Path} from {ByteSize.Format(known.QuotaBytes)} to {ByteSize.Format(quota)}");
    }

    private DonateResult StartReturn(Donation? known, string path, long? deadlineMs)
    {
        if (known is null)
            return DonateResult.Reject(
                DonateOutcome.NotFound, $"{path} is not a donation of this node: see `weightswarm donations`");
        var donation = known with { Returning = true, DeadlineMs = deadlineMs };
        Save(donation);
        return new DonateResult(
            DonateOutcome.ReturnStarted, donation,
            $"giving {known.Path} back: its contents will be handed over to other nodes, then deleted", "");
    }

    private DonateResult CreateResult(DonateOutcome outcome, Donation donation, string message)
    {
        var status = ComputeStatus(donation);
        var missing = donation.QuotaBytes - status.UsedBytes - (status.VolumeFreeBytes - donation.ReserveBytes);
        var warning = "";
        if (status.UsedBytes > donation.QuotaBytes)
            warning = $"{donation.Path} holds {ByteSize.Format(status.UsedBytes)}, more than the new quota: the " +
                "excess will be handed over first";
        else if (missing > 0)
            warning = $"only {ByteSize.Format(Math.Max(0, donation.QuotaBytes - missing))} fits in {donation.Path} " +
                $"for now: its volume has {ByteSize.Format(status.VolumeFreeBytes)} free, of which " +
                $"{ByteSize.Format(donation.ReserveBytes)} is kept free. The rest of the donation will be used when " +
                "more space is available";
        return new DonateResult(outcome, donation, message, warning);
    }

    private string? PrepareFolder(Donation donation)
    {
        try
        {
            Directory.CreateDirectory(donation.Path);
            if (_volumes.GetVolume(donation.Path) is { NotWritableReason: { } reason }) return reason;
            var isCut = DonatedFolderMarkerFile.Read(donation.Path)?.CutFiles
                ?? !_volumes.SupportsSparseFiles(donation.Path);
            (DonatedFolderMarkerFile.Create(_self, donation.Id) with { CutFiles = isCut }).Write(donation.Path);
            Directory.CreateDirectory(DonatedFolderStructure.GetModelsFolder(donation.Path));
            Directory.CreateDirectory(DonatedFolderStructure.GetTrashFolder(donation.Path));
            FileFlusher.FlushFolder(donation.Path);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    private void Save(Donation donation)
    {
        _store.Save(donation);
        var older = _donations.FirstOrDefault(d => d.Id == donation.Id);
        _donations = older is null ? _donations.Add(donation) : _donations.Replace(older, donation);
    }

    private DonatedFolderStatus ComputeStatus(Donation donation)
    {
        var account = _accounts[donation.Id];
        var (state, fault, volume) = _rules.Examine(donation);
        if (volume is null) return CreateAwayStatus(account, donation, fault!);
        account.SetDevice(volume.Device);
        try
        {
            if (!account.Counted) account.Recount(donation.Path, CancellationToken.None);
            account.Form ??= _rules.DetectLayout(donation.Path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return CreateAwayStatus(
                account, donation, new DonatedFolderFault(DonatedFolderFaultCause.Unreadable,
                    $"{donation.Path} cannot be read ({e.Message})", "check its disk, owner and permissions"));
        }
        var onVolume = _accounts.Values.Where(a => a.Device == volume.Device).Sum(a => a.ReservedBytes);
        var available = Math.Min(
            donation.QuotaBytes - account.UsedBytes - account.ReservedBytes,
            volume.FreeBytes - volume.ReserveBytes - onVolume);
        var isBackingOff = state == DonatedFolderState.Present && account.GetRemainingBackoff(Elapsed) > TimeSpan.Zero;
        var lacksSparseFiles = state == DonatedFolderState.Present
            && account.Form == DonatedFolderLayout.FullyAllocated;
        if (lacksSparseFiles) fault = DonatedFolderValidator.CreateNoSparseFilesFault(donation.Path);
        var takesSlices = state == DonatedFolderState.Present && !isBackingOff && !lacksSparseFiles;
        return new DonatedFolderStatus(
            donation, state, isBackingOff
                ? _backoffFault : fault, account.UsedBytes, account.ReservedBytes, volume.TotalBytes,
            volume.FreeBytes, takesSlices ? Math.Max(0, available - account.MetadataBacklogBytes) : 0)
        {
            MetadataBacklogBytes = account.MetadataBacklogBytes,
            MetadataAvailableBytes = Math.Max(0, available),
            IsSuspended = isBackingOff || lacksSparseFiles,
            Volume = volume.Device,
        };
    }

    private TimeSpan Elapsed => _time.GetElapsedTime(_started);

    private static DonatedFolderStatus CreateAwayStatus(
        DonatedFolderUsageTracker account, Donation donation, DonatedFolderFault fault)
    {
        account.Invalidate();
        return new DonatedFolderStatus(
            donation, DonatedFolderState.Away, fault, account.UsedBytes, account.ReservedBytes, 0, 0,
            AvailableBytes: 0);
    }
}
