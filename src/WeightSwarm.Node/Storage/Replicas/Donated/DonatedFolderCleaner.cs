using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>
/// Deletes slices and empty model folders from donated folders; callers decide which. Data that the database does not
/// list may be an intact replica, so it is kept unless a scan found it incomplete.
/// </summary>
internal sealed partial class DonatedFolderCleaner(
    NodeStore store, DonationLedger ledger, BackupRollbackDetector generations, Clock clock, ReplicaTable table,
    ReplicaWarnings warnings, StoredSliceTracker holdings, ModelTorrentManager torrents, IdenticalFileFinder identical,
    LocalModelSeeder locals, UnrecordedSliceScanner scanner, ILogger<DonatedFolderCleaner> log)
{
    private const long RetryMs = 60_000;

    /// <summary>Whether a folder is writable and not waiting to retry a failed deletion.</summary>
    public bool CanErase(ReplicaFolder folder) => folder.IsWritable && clock.Now.MonotonicMs >= folder.RetryAtMs;

    /// <summary>
    /// Permanently deletes trashed slices, partial data or duplicates from one folder. The order matters: mark them in
    /// the database, notify the network, close the files in the torrent engine, and only then modify the files.
    /// </summary>
    public async Task EraseAsync(
        LocalReplica replica, ReplicaFolder folder, SliceSet slices, CancellationToken stopping)
    {
        var here = replica.GetSlicesIn(folder, slices);
        store.Trash.MarkEmptying(folder.Key, slices.Slices);
        foreach (var slice in here.Slices.Where(replica.Trash.Contains)) replica.SetState(slice, SliceState.Missing);
        holdings.PublishTrash(replica);
        await torrents.CloseAsync(replica, stopping);
        folder.Scan.Changes++;
        var others = DeduplicationCandidateFile.List(replica, folder).Where(file => file.Slices.Any(slices.Contains))
            .SelectMany(identical.FindHardLinks).ToList();
        // Keep suspect slices, whose intact pieces a repair reuses, and slices that were fetched again after a failed
        // deletion.
        var kept = SliceSet.Create(
            [.. replica.GetSlicesIn(folder, replica.NotMissing).Slices, .. folder.Partial.Slices]);
        replica.Pieces.Forget(SliceSet.Create(here.Slices.Except(kept.Slices)));
        await EraseFilesAsync(replica, folder, slices, kept, isLinked: others.Count > 0);
        replica.Dropped.ExceptWith(here.Slices);
        IdenticalFileFinder.OnUnlinked(others);
        if (await IsEmptyAsync(replica, folder)) await RemoveClosedAsync(replica, folder, stopping);
        else await torrents.ReopenAsync(replica, replica.GetPresentPieces(), stopping);
        await ledger.RecountAsync(folder.Donation!.Value, stopping);
    }

    /// <summary>
    /// Deletes a model's folder and its database rows, if it contains nothing but unfinished fetches.
    /// </summary>
    public async Task RemoveIfEmptyAsync(LocalReplica replica, ReplicaFolder folder, CancellationToken stopping)
    {
        if (!CanErase(folder) || !table.IsCurrent(replica, folder) || !await IsEmptyAsync(replica, folder)) return;
        await torrents.CloseAsync(replica, stopping);
        await RemoveClosedAsync(replica, folder, stopping);
        await ledger.RecountAsync(folder.Donation!.Value, stopping);
    }

    private async Task<bool> IsEmptyAsync(LocalReplica replica, ReplicaFolder folder)
    {
        if (!replica.GetSlicesIn(folder, replica.NotMissing).IsEmpty || !folder.Partial.IsEmpty
            || !replica.Moving.IsEmpty || store.Trash.ListSlices(folder.Key).Count > 0) return false;
        try
        {
            return (await scanner.FindUnknownAsync(replica, folder)).IsEmpty;
        }
        catch (Exception e) when (e is IOException and not NodeStoreException or UnauthorizedAccessException)
        {
            OnFailed(replica, folder, $"cannot read {folder.SaveFolder}", e);
            return false;
        }
    }

    private async Task RemoveClosedAsync(LocalReplica replica, ReplicaFolder folder, CancellationToken stopping)
    {
        var isLast = replica.Folders.Length == 1;
        if (isLast) table.Models.TryRemove(folder.Key.Model, out _);
        else replica.RemoveFolder(folder);
        try
        {
            await locals.OnDeletingAsync(folder.Donation!.Value, stopping);
            if (!await HungFolderGuard.RunAsync(
                    folder.Disk, () => SliceEraser.EraseAll(replica.Content, folder.Files, folder.SaveFolder),
                    HungFolderGuard.SlowSeconds))
                LogNotEmpty(folder.SaveFolder);
            locals.Forget(folder.Key);
            warnings.ClearFolder(folder.SaveFolder);
        }
        catch (Exception e) when (e is IOException and not NodeStoreException or UnauthorizedAccessException)
        {
            OnFailed(replica, folder, $"cannot remove {folder.SaveFolder}", e);
            if (!isLast) replica.AddFolder(folder);
            isLast = false;
        }
        if (isLast) replica.Origin?.Dispose();
        else await torrents.ReopenAsync(replica, replica.GetPresentPieces(), stopping);
        holdings.PublishCapacity();
    }

    private async Task EraseFilesAsync(
        LocalReplica replica, ReplicaFolder folder, SliceSet slices, SliceSet kept, bool isLinked)
    {
        try
        {
            generations.IncrementBeforeDeletion(folder.Donation!.Value);
            var unknown = (await scanner.FindUnknownAsync(replica, folder)).Slices.Except(slices.Slices);
            var all = SliceSet.Create([.. kept.Slices, .. unknown, .. replica.Moving.Slices.Except(slices.Slices)]);
            var (before, model) = (ledger.GetStatus(folder.Donation.Value), replica.GetSnapshot(folder));
            // Bytes that another model shares are not expected to become free.
            var expected = before is not { IsLowOnSpace: true } || isLinked ? 0 : await HungFolderGuard.RunAsync(
                folder.Disk,
                () => slices.Slices.Except(all.Slices).Sum(s => ModelFolderInspector.CountDataBytes(model, s)),
                HungFolderGuard.SlowSeconds);
            var left = await HungFolderGuard.RunAsync(
                folder.Disk, () => SliceEraser.Erase(replica.Content, folder.Files, folder.SaveFolder, slices, all),
                HungFolderGuard.SlowSeconds);
            if (expected > 0) ledger.Unfreed.OnDeleted(before!, expected);
            // Measured at once, before the owner's programs can take the space.
            if (expected > 0 && ledger.GetStatus(folder.Donation.Value) is { } after) ledger.Unfreed.Update(after);
            if (left > 0) folder.Unfreed.UnionWith(slices.Slices.Except(kept.Slices));
            folder.Duplicates = SliceSet.Create(folder.Duplicates.Slices.Except(slices.Slices));
            store.Trash.RemoveEmptied(folder.Key, slices.Slices);
            warnings.Clear(new ReplicaWarnings.FileIoProblem(folder.SaveFolder));
            LogErased(replica.Entry.Model, slices.Count, folder.SaveFolder, left);
        }
        catch (Exception e) when (e is IOException and not NodeStoreException or UnauthorizedAccessException)
        {
            // They stay marked, so the deletion is retried.
            OnFailed(replica, folder, $"cannot free space in {folder.SaveFolder}", e);
        }
    }

    private void OnFailed(LocalReplica replica, ReplicaFolder folder, string problem, Exception error)
    {
        folder.RetryAtMs = clock.Now.MonotonicMs + RetryMs;
        warnings.SetFileError(folder.SaveFolder, $"{replica.Entry.Model}: {problem}", error);
    }

    [LoggerMessage(2063, LogLevel.Information,
        "{Model}: deleted {Slices} slices from {Folder}; {Left} bytes in files still in use could not be freed")]
    private partial void LogErased(string model, int slices, string folder, long left);

    [LoggerMessage(2064, LogLevel.Warning, "{Folder} has files that do not belong to this program; they are kept")]
    private partial void LogNotEmpty(string folder);
}
