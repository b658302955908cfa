using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Inventory;

/// <summary>
/// Finds model slices that are on disk but not in the database, and serves them once they are verified. They appear
/// after a restore from backup, a late mount or a disk swap, and may be the last copy. A donated folder is scanned when
/// it is loaded, and again whenever its files have changed and then stayed the same for one planning interval.
/// </summary>
internal sealed partial class UnrecordedSliceScanner(
    Func<IScrubReader> readers, ReplicaWorkQueue queue, ModelTorrentManager torrents, NodeStore store,
    DonationLedger ledger, ILogger<UnrecordedSliceScanner> log)
{
    // The last scan queued for each donated folder, so that each disk scans one model at a time.
    private readonly Dictionary<Guid, Task> _lastScans = [];

    /// <summary>
    /// A finished scan. <c>Findings</c> is null if the files were unreadable, unchanged since the last scan, or still
    /// being modified.
    /// </summary>
    private sealed record ScanCompleted(FolderScan Scan, long? Fingerprint, FolderScanFindings? Findings);

    /// <summary>
    /// Starts a scan of each of a model's folders that has <see cref="FolderScanState.IsRequested"/> set, or was last
    /// checked <paramref name="planMs"/> milliseconds ago or more.
    /// </summary>
    public void Update(LocalReplica replica, long planMs, long nowMs, CancellationToken stopping)
    {
        foreach (var folder in replica.Folders)
        {
            var state = folder.Scan;
            if (state.IsRunning || !replica.Moving.IsEmpty) continue;
            if (state is { IsFlagged: true, IsRequested: false, Scanned: not null } && replica.Flushing.IsEmpty)
            {
                store.Models.Flags.Clear(folder.Key, ModelFolderStateKey.Scan);
                state.IsFlagged = false;
            }
            // The user's own files are watched separately.
            if (replica.InPlace && !state.IsFlagged) state.IsRequested = false;
            else if (state.IsRequested || nowMs - state.StartedMs >= planMs)
                Start(replica, folder, nowMs, stopping);
        }
    }

    /// <summary>
    /// Adopts the intact slices that a scan found. They count as replicas again once they have been flushed.
    /// </summary>
    private async Task OnScannedAsync(ScanCompleted? completed, CancellationToken stopping)
    {
        if (completed is null) return;
        var (replica, folder) = (completed.Scan.Replica, completed.Scan.Folder);
        var state = folder.Scan;
        (state.IsRunning, state.Seen) = (false, completed.Fingerprint);
        if (completed is not { Findings: { } findings, Fingerprint: { } fingerprint }) return;
        if (!replica.IsLoadedFrom(folder) || state.Changes != completed.Scan.Changes)
        {
            state.IsRequested = true;
            return;
        }
        // Before its first scan, a folder counts by its blocks.
        var hasNewData = state.Scanned is not null && !findings.Incomplete.Union(findings.Duplicates)
            .Except(state.Incomplete).Except(folder.Duplicates).IsEmpty;
        (state.Scanned, state.Incomplete) = ((fingerprint, completed.Scan.Stored), findings.Incomplete);
        (folder.Duplicates, folder.IsAlias) = (findings.Duplicates, false);
        if (findings.FreedBytes > 0) LogPunched(replica.Entry.Model, findings.FreedBytes, folder.SaveFolder);
        var isAdopted = await AdoptAsync(completed.Scan, findings.Intact, fingerprint, stopping);
        if (folder.Donation is { } donation && (findings.FreedBytes > 0 || isAdopted || hasNewData))
            await ledger.RecountAsync(donation, stopping);
    }

    private void Start(LocalReplica replica, ReplicaFolder folder, long nowMs, CancellationToken stopping)
    {
        var (state, isRequested) = (folder.Scan, folder.Scan.IsRequested);
        (state.IsRequested, state.StartedMs) = (false, nowMs);
        if (replica.GetSlicesIn(folder, replica.Stored).Count == replica.Entry.Slices)
        {
            (state.Scanned, folder.Duplicates) = ((0, SliceSet.Empty), SliceSet.Empty);
            state.Incomplete = SliceSet.Empty;
            return;
        }
        var (scan, seen, scanned) = (new FolderScan(replica, folder, store), state.Seen, state.Scanned);
        (state.IsRunning, state.IsRunningOnRequest) = (true, isRequested);
        var disk = folder.Donation ?? Guid.Empty;
        var task = RunAsync(
            _lastScans.GetValueOrDefault(disk, Task.CompletedTask), scan,
            now => isRequested || now == seen && !(now, scan.Stored).Equals(scanned), stopping);
        _lastScans[disk] = task;
        queue.Watch(folder.Key.Model, task, completed => OnScannedAsync(completed, stopping));
    }

    private async Task<ScanCompleted?> RunAsync(
        Task previous, FolderScan scan, Func<long, bool> isDue, CancellationToken stopping)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool IsLoaded() => !stopping.IsCancellationRequested && scan.Replica.IsLoadedFrom(scan.Folder);
        if (!IsLoaded()) return null;
        try
        {
            var fingerprint = await scan.Folder.Disk.RunAsync(scan.ReadFingerprint);
            if (!isDue(fingerprint)) return new ScanCompleted(scan, fingerprint, Findings: null);
            using var thread = new DiskReaderThread("scan", idle: false);
            var findings = await thread.RunAsync(
                scan.Folder.Disk, () => scan.Read(scan.FindSlicesWithData(), readers(), IsLoaded),
                Disk.NoLimit);
            return IsLoaded() ? new ScanCompleted(scan, fingerprint, findings) : null;
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            LogFailed(scan.Folder.SaveFolder, e.Message);
            return new ScanCompleted(scan, Fingerprint: null, Findings: null);
        }
    }

    private async Task<bool> AdoptAsync(FolderScan scan, SliceSet intact, long fingerprint, CancellationToken stopping)
    {
        var (replica, folder) = (scan.Replica, scan.Folder);
        var found = intact.Slices.Where(s => replica[s] is SliceState.Missing or SliceState.Fetching).ToList();
        if (found.Count < intact.Count) folder.Scan.Scanned = null;
        if (found.Count == 0) return false;
        await torrents.CloseAsync(replica, stopping);
        // The engine may have written unverified blocks over a slice that it was fetching here.
        if (found.Exists(slice => !replica.IsUnwritten(folder, slice))
            && folder.Disk.RunOr<long?>(null, () => scan.ReadFingerprint()) != fingerprint)
            found.RemoveAll(slice => !replica.IsUnwritten(folder, slice));
        foreach (var slice in found)
        {
            replica.SetFolder(slice, folder);
            replica.Pieces.ApplySliceCheck(slice, []);
            replica.Slices[slice].IsPartlyCounted |= replica.Slices[slice].Reservation is not null;
        }
        await torrents.ReopenAsync(replica, stopping);
        if (!replica.IsLoaded || found.Count == 0) return false;
        LogFound(replica.Entry.Model, found.Count, folder.SaveFolder);
        foreach (var slice in found) replica.SetState(slice, SliceState.Flushing);
        return true;
    }

    [LoggerMessage(2096, LogLevel.Information,
        "{Model}: found {Slices} complete slices in {Folder} that are not in the database")]
    private partial void LogFound(string model, int slices, string folder);

    [LoggerMessage(2097, LogLevel.Debug, "Cannot scan {Folder} for data not in the database; will retry: {Problem}")]
    private partial void LogFailed(string folder, string problem);

    [LoggerMessage(2098, LogLevel.Information, "{Model}: freed {Bytes} bytes in {Folder} by making files sparse again")]
    private partial void LogPunched(string model, long bytes, string folder);
}
