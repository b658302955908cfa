using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>
/// Deletes slices and empty model folders from donated folders; callers decide which. Data that the database does not
/// list may be an intact replica, so it is kept unless a scan found it incomplete.
/// </summary>
internal sealed class DonationCleaner(
    NodeStore store, DonationLedger ledger, ReplicaTable table, ModelTorrentManager torrents,
    IdenticalFileFinder identical, ModelFolderEraser eraser)
{
    /// <inheritdoc cref="ModelFolderEraser.CanErase"/>
    public bool CanErase(ReplicaFolder folder) => eraser.CanErase(folder);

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
        await torrents.CloseAsync(replica, stopping);
        folder.Scan.Changes++;
        var others = DeduplicationCandidateFile.List(replica, folder).Where(file => file.Slices.Any(slices.Contains))
            .SelectMany(identical.FindHardLinks).ToList();
        // Keep suspect slices, whose intact pieces a repair reuses, and slices that were fetched again after a failed
        // deletion.
        var kept = replica.GetSlicesIn(folder, replica.NotMissing).Union(folder.Partial);
        replica.Pieces.Forget(here.Except(kept));
        await eraser.EraseSlicesAsync(replica, folder, slices, kept, isLinked: others.Count > 0);
        foreach (var slice in here.Slices) replica.Slices[slice].IsDropped = false;
        IdenticalFileFinder.OnUnlinked(others);
        if (await eraser.IsEmptyAsync(replica, folder)) await RemoveClosedAsync(replica, folder, stopping);
        else await torrents.ReopenAsync(replica, stopping);
        await ledger.RecountAsync(folder.Donation!.Value, stopping);
    }

    /// <summary>
    /// Deletes a model's folder and its database rows, if it contains nothing but unfinished fetches.
    /// </summary>
    public async Task RemoveIfEmptyAsync(LocalReplica replica, ReplicaFolder folder, CancellationToken stopping)
    {
        if (!CanErase(folder) || !replica.IsLoadedFrom(folder) || !await eraser.IsEmptyAsync(replica, folder)) return;
        await torrents.CloseAsync(replica, stopping);
        await RemoveClosedAsync(replica, folder, stopping);
        await ledger.RecountAsync(folder.Donation!.Value, stopping);
    }

    /// <summary>Deletes the folders of a model that the user has unshared, once they have no complete slices.</summary>
    public async Task RemoveEmptyFoldersAsync(Hash256 model, CancellationToken stopping)
    {
        if (table.Models.GetValueOrDefault(model) is not { IsShared: true } replica) return;
        foreach (var folder in replica.Folders) await RemoveIfEmptyAsync(replica, folder, stopping);
    }

    /// <summary>Continues removing the models that the user has deleted or unshared.</summary>
    public async Task UpdateAsync(CancellationToken stopping)
    {
        await eraser.EraseFlaggedAsync(stopping);
        foreach (var model in store.Unshared.List()) await RemoveEmptyFoldersAsync(model, stopping);
    }

    private async Task RemoveClosedAsync(LocalReplica replica, ReplicaFolder folder, CancellationToken stopping)
    {
        var isLast = replica.Folders.Length == 1;
        if (isLast) table.Remove(replica);
        else replica.RemoveFolder(folder);
        var isRemoved = await eraser.TryRemoveAsync(replica, folder, stopping);
        if (!isRemoved && !isLast) replica.AddFolder(folder);
        if (!isRemoved || !isLast) await torrents.ReopenAsync(replica, stopping);
    }
}
