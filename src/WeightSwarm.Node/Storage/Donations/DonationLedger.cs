using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Tracks this node's donated folders: their quotas, availability and free space. Every write is limited by the user's
/// quota and free-space reserve. Thread-safe; calls perform disk I/O.
/// </summary>
public sealed class DonationLedger
{
    private readonly Lock _lock = new();
    private readonly DonationStore _store;
    private readonly DonationValidator _validator;
    private readonly DonationProbe _probe;
    private readonly NodeId _self;
    private readonly IVolumeInspector _volumes;
    private readonly TimeProvider _time;
    private readonly DonatedSpaceTracker _space;
    private ImmutableArray<Donation> _donations;
    private ImmutableArray<DonationStatus> _lastStatus = [];
    private volatile Task _slowStatus = Task.CompletedTask;

    /// <summary>
    /// Loads the donated folders from the store. <paramref name="stateFolder"/> must be absolute and exist; its
    /// subfolder "donation" is the one donated by default.
    /// </summary>
    internal DonationLedger(
        DonationStore store, NodeId self, string stateFolder, IVolumeInspector volumes, TimeProvider time)
    {
        (_store, _self, _volumes, _time) = (store, self, volumes, time);
        _probe = new DonationProbe(self, volumes);
        _validator = new DonationValidator(self, stateFolder, volumes, _probe);
        Disk.ExemptStateFolder(stateFolder, _validator.DefaultPath);
        Disk.ExemptStateFolder(DiskFiles.Resolve(stateFolder), _validator.DefaultPath);
        Unfreed = new UnfreedSpaceTracker(store);
        _space = new DonatedSpaceTracker(_probe, volumes, Unfreed, time, key => FindRecorded(key));
        _donations = [.. store.List()];
        foreach (var donation in _donations) _space.Open(donation.Id);
        var downloads = new Donation(Guid.Empty, Path.Combine(stateFolder, "downloads"), 0, 0, 0, Returning: false);
        StateDownloads = new(downloads, DonationState.Present, Fault: null, 0, 0, 0, 0) { IsWritable = true };
        Rollbacks = new BackupRollbackDetector(store, this);
    }

    /// <summary>
    /// The subfolder of the state folder for downloads that store no slice. It is not donated, and its id is empty.
    /// </summary>
    public DonationStatus StateDownloads { get; }

    /// <summary>Returns the records of a model's folder; null if it is not loaded. Called on any thread.</summary>
    internal Func<LocalModelKey, RecordedFolder?> FindRecorded { get; init; } = _ => null;

    internal UnfreedSpaceTracker Unfreed { get; }

    internal BorrowedSpace Borrowed => _space.Borrowed;

    internal BackupRollbackDetector Rollbacks { get; }

    /// <summary>
    /// Donates a folder or changes its quota. A quota of 0 starts emptying the folder to give the space back, or
    /// unregisters the folder immediately if it is unavailable. A donated folder that has moved is recognised by its
    /// marker file. The change is on disk when the call returns.
    /// </summary>
    /// <param name="quotaBytes">0 or more.</param>
    /// <param name="path">Absolute; null or empty for the default. Created if missing. If the folder belongs to another
    /// user, the system service uses its <see cref="ServiceSandbox.Subfolder"/> instead.</param>
    /// <param name="deadlineMs">Unix time in milliseconds after which slices over the quota are deleted without waiting
    /// for other nodes; null to wait indefinitely.</param>
    internal DonateResult Donate(long quotaBytes, string? path, long? deadlineMs = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(quotaBytes);
        var wanted = string.IsNullOrEmpty(path) ? DefaultPath : path;
        if (!Path.IsPathRooted(wanted))
            return DonateResult.Reject(
                DonateOutcome.BadPath, $"{wanted} is not an absolute path: it must start with /");
        lock (_lock)
        {
            var known = Find(wanted);
            if (quotaBytes == 0) return StartReturn(known, wanted, deadlineMs);
            if (known is null && Disk.Of(wanted).IsHung)
                return DonateResult.Reject(
                    DonateOutcome.Unavailable,
                    $"the volume of {wanted} is not responding: check its disk or file server");
            var real = known?.Path ?? Locate(wanted);
            var isGrowing = known is not { Returning: false } || quotaBytes > known.QuotaBytes;
            if (isGrowing && DonateResult.RejectUnlessPersistent(real) is { } rejection) return rejection;
            if (_probe.GetVolume(real) is { IsSandboxed: true })
                return DonateResult.Reject(DonateOutcome.NotWritable, $"{DonationFault.Sandboxed(real)}");
            var id = _probe.ReadOwnId(real);
            if (known is not null && (id is null || id == known.Id)) return ChangeQuota(known, quotaBytes, deadlineMs);
            // If the path is already registered, another of this node's disks is now mounted there.
            return FindMoved(id) is { } moved ? Move(moved, real, quotaBytes, replaced: known)
                : Create(quotaBytes, real, replaced: known);
        }
    }

    /// <summary>The folder that is donated when none is named.</summary>
    public string DefaultPath =>
        ContainerEnvironment.IsCurrent && !_donations.Any(d => d.Path == _validator.DefaultPath)
            ? ContainerEnvironment.DataFolder : _validator.DefaultPath;

    /// <summary>Returns the error that <see cref="TakeOver"/> would fail with, or null if it would succeed.</summary>
    internal DonateResult? CheckTakeOver(long quotaBytes, ExistingDonation folder) =>
        DonateResult.RejectUnlessPersistent(folder.Path) ?? _validator.CheckTakeOver(quotaBytes, folder, _donations);

    /// <summary>
    /// Makes an existing donated folder that no daemon is using belong to this node. The change is on disk when the
    /// call returns.
    /// </summary>
    /// <exception cref="IOException">The marker cannot be written.</exception>
    internal DonateResult TakeOver(long quotaBytes, ExistingDonation folder)
    {
        lock (_lock)
        {
            if (CheckTakeOver(quotaBytes, folder) is { } rejection) return rejection;
            var known = _donations.FirstOrDefault(d => d.Path == folder.Path);
            if (known is null && FindMoved(_probe.ReadOwnId(folder.Path)) is { } moved)
                return Move(moved, folder.Path, quotaBytes, replaced: null);
            // A copy of a donated folder that is still in use gets a new id.
            var id = known?.Id ?? (folder.Marker is { } old && _space.Find(old.Donation) is null
                ? old.Donation : Guid.NewGuid());
            var marker = DonationMarkerFile.Create(_self, id) with
            {
                CutFiles = folder.CutFiles,
                QuotaBytes = quotaBytes,
                // A marker that is ahead of the store forces re-verification of everything recorded for this folder.
                Generation = known is null ? 0 : _store.GetGenerations(id).Max + 1,
            };
            marker.Write(folder.Path);
            var donation = new Donation(
                id, folder.Path, quotaBytes, _volumes.GetVolume(folder.Path)?.ReserveBytes ?? 0,
                known?.CreatedMs ?? _time.GetUtcNow().ToUnixTimeMilliseconds(), Returning: false);
            if (_space.Find(id) is null) _space.Open(id);
            Save(donation);
            return CreateResult(DonateOutcome.Created, donation, $"took over {folder.Path}");
        }
    }

    /// <summary>Finds the donated folder at a path (null or empty: the default), or in its service subfolder.</summary>
    public Donation? Find(string? path)
    {
        var wanted = string.IsNullOrEmpty(path) ? DefaultPath : path;
        if (_donations.FirstOrDefault(d => d.Path == Path.TrimEndingDirectorySeparator(wanted)) is { } exact)
            return exact;
        if (Resolve(wanted) is not var (real, _)) return null;
        return _donations.FirstOrDefault(d => d.Path == real)
            ?? _donations.FirstOrDefault(d => d.Path == Path.Combine(real, ServiceSandbox.Subfolder));
    }

    /// <summary>
    /// Returns the largest quota, in bytes, that the folder (null: the default) could fill now: its usage plus the
    /// volume's free space, minus the reserve and other folders' unused quotas. Returns 0 if the volume is not found.
    /// </summary>
    public long GetMaxQuota(string? path)
    {
        if (Resolve(string.IsNullOrEmpty(path) ? DefaultPath : path) is not (var real, { } volume)) return 0;
        lock (_lock)
        {
            var here = _donations.Where(d => _probe.GetVolume(d.Path)?.Device == volume.Device)
                .Select(_space.ComputeStatus).ToList();
            var own = here.FirstOrDefault(
                s => s.Donation.Path == real || s.Donation.Path == Path.Combine(real, ServiceSandbox.Subfolder));
            var committed = here.Where(s => s != own).Sum(s => Math.Max(0, s.Donation.QuotaBytes - s.UsedBytes));
            return Math.Max(0, (own?.UsedBytes ?? 0) + volume.FreeBytes - volume.ReserveBytes - committed);
        }
    }

    /// <summary>
    /// Registers the default donated folder again, from its marker file, after the database lost its list of donated
    /// folders. If the marker has no quota, the quota is set to the current usage, so nothing new is stored.
    /// </summary>
    internal void RecoverDefault()
    {
        var path = _validator.DefaultPath;
        if (_donations.Any(d => d.Path == path) || _probe.ReadOwnMarker(path) is not { } marker) return;
        Donate(Math.Max(marker.QuotaBytes, DonationStructure.CountBytes(path, CancellationToken.None)), path);
    }

    /// <summary>Updates the default donated folder's path after the state folder has been moved or copied.</summary>
    internal void FollowStateFolder()
    {
        var path = _validator.DefaultPath;
        lock (_lock)
        {
            if (_donations.Any(d => d.Path == path) || _probe.ReadOwnId(path) is not { } id
                || _donations.FirstOrDefault(d => d.Id == id) is not { } old) return;
            if (Path.GetFileName(old.Path) == Path.GetFileName(path) || FindMoved(id) is not null)
                Save(old with { Path = path });
        }
    }

    /// <summary>Returns the current status of every donated folder, oldest first.</summary>
    public ImmutableArray<DonationStatus> GetStatus()
    {
        lock (_lock) return _lastStatus = [.. _donations.Select(_space.ComputeStatus)];
    }

    /// <summary>
    /// As <see cref="GetStatus()"/>, but only for display: while a slow disk delays that by over 2 s, returns its last
    /// result.
    /// </summary>
    public ImmutableArray<DonationStatus> GetRecentStatus()
    {
        if (!_lastStatus.Select(status => status.Donation).SequenceEqual(_donations)) return GetStatus();
        if (!_slowStatus.IsCompleted) return _lastStatus;
        // On the thread pool, a busy process would pass for a slow disk.
        var current = Task.Factory.StartNew(GetStatus, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (Task.WaitAny([current], TimeSpan.FromSeconds(2)) == 0) return current.GetAwaiter().GetResult();
        _slowStatus = current;
        return _lastStatus;
    }

    /// <summary>Returns the status of a donated folder; null if it is unknown.</summary>
    public DonationStatus? GetStatus(Guid id)
    {
        lock (_lock)
            return _donations.FirstOrDefault(d => d.Id == id) is { } found ? _space.ComputeStatus(found) : null;
    }

    /// <summary>Total quota, excluding folders being emptied after <c>donate 0</c> or a disk failure.</summary>
    public long DonatedBytes => _donations.Where(d => !d.Returning && d.Drain is null).Sum(d => d.QuotaBytes);

    /// <summary>
    /// Chooses a folder with space for a slice: one of <paramref name="preferred"/> (those that already hold the
    /// model) if possible, otherwise the one with the most space. Returns null if the slice fits nowhere.
    /// </summary>
    internal Donation? Choose(
        long bytes, IReadOnlyCollection<Guid>? preferred = null, IReadOnlyCollection<Guid>? excluded = null) =>
        GetStatus()
            .Where(s => s.AcceptsSlices && s.AvailableBytes >= bytes && excluded?.Contains(s.Donation.Id) != true)
            .OrderByDescending(s => preferred?.Contains(s.Donation.Id) == true)
            .ThenByDescending(s => s.AvailableBytes)
            .ThenBy(s => s.Donation.Path, StringComparer.Ordinal)
            .FirstOrDefault()?.Donation;

    /// <summary>Whether a donated folder stores newly fetched models as one file per slice.</summary>
    public bool UsesSliceFiles(Guid donation)
    {
        lock (_lock) return _space.Find(donation)?.Layout is DonationLayout.SliceFiles or DonationLayout.Pool;
    }

    /// <summary>Returns the status of a download's folder: a donated one, or <see cref="StateDownloads"/>.</summary>
    public DonationStatus? GetDownloadStatus(Guid id) => id == Guid.Empty ? StateDownloads : GetStatus(id);

    /// <summary>Whether a donated folder stores full-length files, with holes for the slices that it lacks.</summary>
    public bool HasSparseFiles(Guid donation)
    {
        lock (_lock) return _space.Find(donation)?.Layout == DonationLayout.Sparse;
    }

    /// <summary>Whether a donated folder also splits finished downloads into one file per slice, as on FAT.</summary>
    public bool SplitsDownloads(Guid donation)
    {
        lock (_lock) return _space.Find(donation)?.Layout == DonationLayout.SliceFiles;
    }

    /// <summary>Reserves space for a slice that is about to be fetched; null if there is not enough.</summary>
    public SpaceReservation? TryReserve(Guid donation, long bytes, bool isRepair = false)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bytes);
        // New data could not be recorded.
        if (!_store.IsSaved) return null;
        return TryReserve(donation, bytes, status => status.State == DonationState.Present
            && (isRepair ? status.RepairAvailableBytes : status.AvailableBytes) >= bytes);
    }

    /// <summary>
    /// Reserves space for the files that describe a stored model; null if the folder is not writable or too full.
    /// </summary>
    internal SpaceReservation? TryReserveMetadata(Guid donation, long bytes) =>
        TryReserve(donation, bytes, status => status.IsWritable && status.MetadataAvailableBytes >= bytes);

    /// <summary>Reserves space for history; null if the folder is not writable or has too little to spare.</summary>
    internal SpaceReservation? TryReserveHistory(Guid donation, long bytes) =>
        TryReserve(donation, bytes, status => status.IsWritable && status.SpareBytes >= bytes);

    /// <inheritdoc cref="HistoryFileTracker.Set"/>
    internal void SetHistory(Guid donation, string modelFolder, IReadOnlyList<IHistoryFile> files)
    {
        lock (_lock) _space.Find(donation)?.History.Set(modelFolder, files);
    }

    /// <summary>Counts the files given to <see cref="SetHistory"/> that have not had to give way since.</summary>
    internal int CountHistoryFiles(Guid donation, string modelFolder)
    {
        lock (_lock) return _space.Find(donation)?.History.CountFiles(modelFolder) ?? 0;
    }

    /// <summary>
    /// Forgets the history of the models that have left a folder, and deletes what no longer fits, as after the owner
    /// has lowered the quota or filled the volume.
    /// </summary>
    internal void TrimHistory(Guid donation, IEnumerable<string> modelFolders)
    {
        lock (_lock)
        {
            if (_donations.FirstOrDefault(d => d.Id == donation) is not { } found) return;
            _space[donation].History.KeepOnly(modelFolders);
            _space.TrimHistory(found);
        }
    }

    internal void SetMetadataBacklog(Guid donation, long bytes)
    {
        lock (_lock) _space.Find(donation)?.MetadataBacklogBytes = bytes;
    }

    /// <summary>
    /// Records a write that failed despite apparent free space (out of inodes, over a system quota, or a broken disk).
    /// The folder accepts no slices during a backoff that doubles from <paramref name="initialBackoff"/> up to
    /// <paramref name="maxBackoff"/>, until <see cref="OnWriteSucceeded"/> resets it.
    /// </summary>
    internal void OnWriteFailed(Guid donation, TimeSpan initialBackoff, TimeSpan maxBackoff)
    {
        lock (_lock) _space.BackOff(donation, initialBackoff, maxBackoff);
    }

    /// <summary>Resets the folder's write backoff, after a slice was written durably.</summary>
    internal void OnWriteSucceeded(Guid donation)
    {
        lock (_lock) _space.Find(donation)?.ResetBackoff();
    }

    /// <summary>
    /// Adjusts a folder's usage after a file was written (positive) or deleted (negative). The file's
    /// <paramref name="path"/> is required if it is in a model's folder.
    /// </summary>
    internal void AddUsed(Guid donation, long deltaBytes, string? path = null)
    {
        lock (_lock)
        {
            _space.Find(donation)?.Adjust(deltaBytes, reserved: 0);
            if (path is not null) _space.Find(donation)?.Counter.Forget(path);
        }
    }

    /// <summary>
    /// Updates a folder's usage on the thread pool, after the daemon has changed something. Returns the bytes used, or
    /// null if the folder is unknown, unavailable or unreadable. In the last case, its status reports the error.
    /// </summary>
    public Task<long?> RecountAsync(Guid donation, CancellationToken cancellation) =>
        Task.Run(() => Recount(donation, cancellation), cancellation);

    /// <summary>As <see cref="RecountAsync"/>, but also finds what other programs put in models' folders.</summary>
    internal async Task RecountAllAsync(Guid donation, CancellationToken cancellation)
    {
        lock (_lock) _space.Find(donation)?.Counter.ForgetAll();
        await RecountAsync(donation, cancellation);
    }

    /// <summary>
    /// Unregisters a folder that is no longer donated. Deletes its empty subfolders, and its marker file if no other
    /// files remain. Returns false and does nothing while the database still lists a model in the folder.
    /// </summary>
    internal bool Forget(Guid id)
    {
        lock (_lock)
        {
            if (GetStatus(id) is not { } status) return true;
            if (_store.HasModels(id)) return false;
            Remove(status.Donation);
            try
            {
                if (status is { IsWritable: true, Donation.Path: var path })
                    Disk.Of(path).Run(() => DonationSetup.Remove(path));
            }
            catch (Exception e) when (Disk.IsError(e))
            {
                // Only empty folders and the marker are left, and a failing disk must still finish its handover.
            }
            return true;
        }
    }

    /// <summary>
    /// Durably cancels the deadline given to <see cref="Donate"/>. Slices over the quota are then deleted only after
    /// peers have copied them.
    /// </summary>
    internal void CancelDeadline(Guid id)
    {
        lock (_lock)
            if (_donations.FirstOrDefault(d => d.Id == id) is { } donation)
                Save(donation with { DeadlineMs = null });
    }

    /// <summary>
    /// Durably marks every donated folder on a failed disk as <see cref="DonationState.Draining"/>: it accepts
    /// nothing new and its data moves elsewhere, until the user runs <c>donate</c> on it again. Returns the newly
    /// marked folders.
    /// </summary>
    internal ImmutableArray<Donation> DrainVolume(Guid donation, string reason)
    {
        lock (_lock)
        {
            var device = _space.Find(donation)?.Device;
            var drain = new FailedDiskHandover(_time.GetUtcNow().ToUnixTimeMilliseconds(), reason);
            var failed = _donations
                .Where(d => d.Id == donation || (device is not null && _space[d.Id].Device == device))
                .Where(d => d.Drain is null).Select(d => d with { Drain = drain }).ToImmutableArray();
            foreach (var each in failed) Save(each);
            return failed;
        }
    }

    private SpaceReservation? TryReserve(Guid donation, long bytes, Func<DonationStatus, bool> fits)
    {
        lock (_lock)
        {
            if (GetStatus(donation) is not { } status || !fits(status)) return null;
            if (bytes > status.SpareBytes && status.VolumeHistoryBytes > 0)
            {
                using (new SpaceReservation(_space[donation], bytes))
                    foreach (var each in _donations.Where(d => _space[d.Id].Device == status.Volume))
                        _space.TrimHistory(each);
                // Some of the history may have had to stay.
                if (!fits(_space.ComputeStatus(status.Donation))) return null;
            }
            return new SpaceReservation(_space[donation], bytes);
        }
    }

    private long? Recount(Guid donation, CancellationToken cancellation)
    {
        DonationUsageTracker? usage;
        lock (_lock) usage = _space.Find(donation);
        if (usage is null || GetStatus(donation) is not { State: not DonationState.Away } status) return null;
        try
        {
            return usage.Recount(status.Donation.Path, cancellation);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            if (Disk.Classify(e) != DiskError.TooManyOpenFiles) usage.Invalidate();
            return null;
        }
    }

    /// <summary>
    /// Resolves the links in a path given to <c>donate</c>. If the system service keeps its data in a
    /// <see cref="ServiceSandbox.Subfolder"/> there, returns that subfolder.
    /// </summary>
    private string Locate(string path) => ExistingDonation.Locate(path) is var existing
        && _probe.ReadOwnId(existing) is not null
            ? existing : ServiceSandbox.ResolveServiceFolder(DiskFiles.Resolve(path));

    /// <summary>Returns the real form of a path that need not exist, and its volume; null if that hangs.</summary>
    private (string Path, VolumeInfo? Volume)? Resolve(string path) =>
        Disk.Of(path).RunOr<(string, VolumeInfo?)?>(null, () =>
        {
            var real = DiskFiles.Resolve(path);
            return (real, _volumes.GetVolume(DiskFiles.FindNearestExisting(real)));
        });

    /// <summary>Returns the donated folder with this id if it is no longer at its recorded path.</summary>
    private Donation? FindMoved(Guid? id) =>
        _donations.FirstOrDefault(d => d.Id == id && _probe.Examine(d).Volume is null);

    private DonateResult Move(Donation old, string path, long quota, Donation? replaced)
    {
        var others = _donations.RemoveAll(d => d == old || d == replaced);
        if (_probe.GetVolume(path) is not { } volume)
            return DonateResult.RejectNotAFolder(path);
        var rejection = _validator.CheckOverlap(path, others) ?? _validator.CheckSize(quota, path, volume, others);
        if (rejection is not null) return rejection;
        if (replaced is not null) Remove(replaced);
        var donation = old.Renew(quota, volume.ReserveBytes, deadlineMs: null) with { Path = path };
        Save(donation);
        _space[donation.Id].Invalidate();
        _space[donation.Id].ResetBackoff();
        return CreateResult(
            DonateOutcome.Moved, donation, $"{old.Path} is now at {path}{DescribeReplaced(replaced)}");
    }

    private static string DescribeReplaced(Donation? replaced) => replaced is null ? ""
        : ". The disk previously at this path is no longer registered; to reuse its models, donate it at its new path";

    private DonateResult Create(long quota, string path, Donation? replaced)
    {
        var ancestor = DiskFiles.FindNearestExisting(path);
        if (_volumes.GetVolume(ancestor) is not { } volume)
            return DonateResult.RejectNotAFolder(ancestor);
        Guid? ownId = null;
        var others = _donations.RemoveAll(d => d == replaced);
        var rejection = _validator.CheckOverlap(path, others)
            ?? _validator.CheckContents(quota, path, others, out ownId)
            ?? _validator.CheckSize(quota, path, volume, others);
        if (rejection is not null) return rejection;

        var created = _time.GetUtcNow().ToUnixTimeMilliseconds();
        var id = ownId ?? Guid.NewGuid();
        var donation = new Donation(id, path, quota, volume.ReserveBytes, created, Returning: false);
        if (Disk.Of(path).RunOr(
                "its volume is not responding", () => DonationSetup.Create(donation, _self, _volumes),
                Disk.SlowSeconds) is { } reason)
            return DonateResult.RejectNotWritable(path, reason);
        if (replaced is not null) Remove(replaced);
        _space.Open(donation.Id);
        Save(donation);
        return CreateResult(
            DonateOutcome.Created, donation, $"donated {ByteSize.Format(quota)} in {path}{DescribeReplaced(replaced)}");
    }

    private DonateResult ChangeQuota(Donation known, long quota, long? deadlineMs)
    {
        var (_, fault, volume, _) = _probe.Examine(known);
        if (volume is null)
            return DonateResult.Reject(
                DonateOutcome.Unavailable, $"the donated folder {known.Path} is unavailable: {fault}");
        if (_validator.CheckSize(quota, known.Path, volume, _donations.Remove(known)) is { } rejection)
            return rejection;
        var isShrinking = _space.ComputeStatus(known).UsedBytes > known.QuotaBytes;
        var previous = Math.Max(known.QuotaBytes, isShrinking ? _store.GetPreviousQuota(known.Id) : 0);
        _store.SavePreviousQuota(known.Id, previous > quota ? previous : null);
        var donation = known.Renew(quota, volume.ReserveBytes, deadlineMs);
        Save(donation);
        _space.TrimHistory(donation);
        if (deadlineMs is not null)
            _store.SaveOrderedBytes(donation.Id, _space.ComputeStatus(donation).UsedBytes - quota);
        _space[donation.Id].ResetBackoff();
        return CreateResult(
            DonateOutcome.QuotaChanged, donation,
            $"changed the donation {known.Path} from {ByteSize.Format(known.QuotaBytes)} to {ByteSize.Format(quota)}");
    }

    private DonateResult StartReturn(Donation? known, string path, long? deadlineMs)
    {
        if (known is null)
            return DonateResult.Reject(
                DonateOutcome.NotFound, $"{path} is not donated to this node: see `weightswarm donate`");
        var status = _space.ComputeStatus(known);
        var isAway = status.State == DonationState.Away;
        // A folder that merely cannot be opened is still there to be emptied, unless the user insists.
        if (isAway && (known.Returning || !status.Fault!.IsTemporary))
        {
            // The request to empty it is not stored, so nothing is deleted if the disk turns up again.
            Remove(known);
            return new DonateResult(
                DonateOutcome.Forgotten, known,
                $"{known.Path} is unavailable, so this node has forgotten it. No file was deleted: if the disk comes " +
                $"back, `{DonationFault.FormatDonate(known.QuotaBytes, known.Path)}` serves its models again", "");
        }
        var donation = known with { Returning = true, DeadlineMs = isAway ? null : deadlineMs };
        Save(donation);
        return new DonateResult(
            DonateOutcome.ReturnStarted, donation,
            $"ending the donation of {known.Path}: its contents will move to another donated folder or to other nodes",
            isAway
                ? $"the folder's data cannot be moved elsewhere: {status.Reason}. To forget the folder without " +
                  "moving its data, run this command again"
                : "");
    }

    private DonateResult CreateResult(DonateOutcome outcome, Donation donation, string message) =>
        DonateResult.Accept(outcome, _space.ComputeStatus(donation), message);

    private void Remove(Donation donation)
    {
        _store.Delete(donation.Id);
        _donations = _donations.Remove(donation);
        _space.Remove(donation.Id);
    }

    private void Save(Donation donation)
    {
        _store.Save(donation);
        var older = _donations.FirstOrDefault(d => d.Id == donation.Id);
        _donations = older is null ? _donations.Add(donation) : _donations.Replace(older, donation);
    }
}
