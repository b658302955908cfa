using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Inventory;

/// <summary>
/// Finds model slices that are on disk but not in the database, and serves them once they are verified. They appear
/// after a restore from backup, a late mount or a disk swap, and may be the last copy. A donated folder is scanned when
/// it is loaded, and again whenever its files have changed and then stayed the same for one planning interval.
/// </summary>
internal sealed partial class UnrecordedSliceScanner(
    Func<IScrubReader> readers, ReplicaWorkQueue queue, ModelTorrentManager torrents, NodeStore store,
    DonationLedger ledger, UncheckedSliceTracker checks, Clock clock, ILogger<UnrecordedSliceScanner> log)
{
    private readonly Dictionary<Guid, DiskScanQueue> _disks = [];
    private readonly HashSet<Guid> _uncounted = [];

    /// <summary>
    /// The first step of a scan. <c>WithData</c> is null if the files were unreadable, unchanged since the last scan,
    /// or still being modified.
    /// </summary>
    private sealed record Listing(long? Fingerprint, SliceSet? WithData);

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

    /// <summary>Starts the next turn of each disk that has data to read.</summary>
    public void ContinueReading(CancellationToken stopping)
    {
        // A model that is yet to be loaded may be the rarest.
        if (checks.IsLoading || stopping.IsCancellationRequested) return;
        foreach (var disk in _disks.Values.Where(disk => disk.CanRead))
        {
            var turn = disk.ReadTurnAsync(readers(), stopping);
            disk.IsReading = true;
            queue.Watch(RecordTurnAsync(disk, turn, stopping));
        }
    }

    private void Start(LocalReplica replica, ReplicaFolder folder, long nowMs, CancellationToken stopping)
    {
        var (state, isRequested) = (folder.Scan, folder.Scan.IsRequested);
        (state.IsRequested, state.StartedMs) = (false, nowMs);
        if (replica.GetSlicesIn(folder, replica.Stored).Count == replica.Entry.Slices)
        {
            (state.Scanned, folder.Duplicates) = ((0, SliceSet.Empty), SliceSet.Empty);
            (state.Incomplete, state.UnfinishedBytes) = (SliceSet.Empty, []);
            return;
        }
        var (scan, seen, scanned) = (new FolderScan(replica, folder, store), state.Seen, state.Scanned);
        (state.IsRunning, state.IsRunningOnRequest) = (true, isRequested);
        var id = folder.Donation ?? Guid.Empty;
        var disk = _disks.GetValueOrDefault(id) ?? (_disks[id] = new DiskScanQueue(clock));
        var task = ListAsync(disk.LastListing, scan, now =>
        {
            if (isRequested) return true;
            var hasSettled = now == seen;
            return hasSettled && !(now, scan.Stored).Equals(scanned);
        }, stopping);
        var requests = isRequested ? 1 : 0;
        disk.LastListing = task;
        disk.RequestedListings += requests;
        queue.Watch(folder.Key.Model, task, listing =>
        {
            disk.RequestedListings -= requests;
            OnListed(disk, scan, listing);
            ContinueReading(stopping);
            return Task.CompletedTask;
        }, onFailed: () => disk.RequestedListings -= requests);
    }

    private async Task<Listing> ListAsync(
        Task previous, FolderScan scan, Func<long, bool> isDue, CancellationToken stopping)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stopping.IsCancellationRequested || !scan.Replica.IsLoadedFrom(scan.Folder)) return new(null, null);
        try
        {
            var disk = scan.Folder.Disk;
            var fingerprint = await disk.RunAsync(scan.ReadFingerprint);
            return new Listing(
                fingerprint, isDue(fingerprint) ? await disk.RunAsync(scan.FindSlicesWithData, Disk.NoLimit) : null);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            LogFailed(scan.Folder.SaveFolder, e.Message);
            return new Listing(Fingerprint: null, WithData: null);
        }
    }

    private void OnListed(DiskScanQueue disk, FolderScan scan, Listing listing)
    {
        var state = scan.Folder.Scan;
        (state.Seen, state.Unread) = (listing.Fingerprint, listing.WithData);
        if (listing is not { Fingerprint: { } fingerprint, WithData: { } withData }) state.IsRunning = false;
        else if (withData.IsEmpty) Finish(disk, new RunningScan(scan, fingerprint));
        else disk.Add(new RunningScan(scan, fingerprint));
    }

    private async Task RecordTurnAsync(DiskScanQueue disk, Task<List<ScanTurnResult>> turn, CancellationToken stopping)
    {
        try
        {
            // One work item for each model, so that an error reloads only that one.
            foreach (var result in await turn)
                queue.Post(_ => OnReadAsync(disk, result, stopping), result.Running.Scan.Folder.Key.Model);
        }
        finally
        {
            queue.Post(async _ =>
            {
                disk.IsReading = false;
                // After an error, the next poll continues.
                if (turn.IsCompletedSuccessfully) ContinueReading(stopping);
                foreach (var donation in _uncounted) await ledger.RecountAsync(donation, stopping);
                _uncounted.Clear();
            });
        }
    }

    /// <summary>Adopts the intact slices of a turn. They count as replicas again once they have been flushed.</summary>
    private async Task OnReadAsync(DiskScanQueue disk, ScanTurnResult result, CancellationToken stopping)
    {
        var (running, folder) = (result.Running, result.Running.Scan.Folder);
        var unread = folder.Scan.Unread!.Except(result.Read);
        (folder.Scan.Unread, folder.Scan.ReadBytes) = (unread, 0);
        running.Findings = running.Findings.Add(result.Findings);
        if (!IsStale(running) && await AdoptAsync(running, result.Findings.Intact, stopping)) RequestRecount(folder);
        if (result.Error is not null) LogFailed(folder.SaveFolder, result.Error);
        if (unread.IsEmpty || IsStale(running) || result.Error is not null) Finish(disk, running);
    }

    private static bool IsStale(RunningScan running) =>
        !running.IsLoaded || running.Scan.Folder.Scan.Changes != running.Scan.Changes;

    /// <summary>Ends a scan. Its findings describe the folder only if it has read all the data.</summary>
    private void Finish(DiskScanQueue disk, RunningScan running)
    {
        var (scan, folder, findings) = (running.Scan, running.Scan.Folder, running.Findings);
        var (state, isComplete) = (folder.Scan, folder.Scan.Unread!.IsEmpty);
        disk.Remove(running);
        (state.IsRunning, state.Unread) = (false, null);
        state.IsRequested |= IsStale(running);
        if (IsStale(running) || !isComplete) return;
        // Before its first scan, a folder counts by its blocks.
        var hasNewData = state.Scanned is not null && !findings.Incomplete.Union(findings.Duplicates)
            .Except(state.Incomplete).Except(folder.Duplicates).IsEmpty;
        state.Scanned = running.IsInconclusive ? null : (running.Fingerprint, scan.Stored);
        (state.Incomplete, folder.Duplicates, folder.IsAlias) = (findings.Incomplete, findings.Duplicates, false);
        state.UnfinishedBytes = findings.UnfinishedBytes;
        if (findings.FreedBytes > 0) LogPunched(scan.Replica.Entry.Model, findings.FreedBytes, folder.SaveFolder);
        if (findings.FreedBytes > 0 || hasNewData) RequestRecount(folder);
    }

    private void RequestRecount(ReplicaFolder folder)
    {
        if (folder.Donation is { } donation) _uncounted.Add(donation);
    }

    private async Task<bool> AdoptAsync(RunningScan running, SliceSet intact, CancellationToken stopping)
    {
        var (scan, fingerprint) = (running.Scan, running.Fingerprint);
        var (replica, folder) = (scan.Replica, scan.Folder);
        var found = intact.Slices.Where(s => replica[s] is SliceState.Missing or SliceState.Fetching).ToList();
        running.IsInconclusive |= found.Count < intact.Count;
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
            replica.SetState(slice, SliceState.Flushing);
        }
        await torrents.ReopenUnchangedAsync(replica, stopping);
        if (!replica.IsLoaded || found.Count == 0) return false;
        LogFound(replica.Entry.Model, found.Count, folder.SaveFolder);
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
