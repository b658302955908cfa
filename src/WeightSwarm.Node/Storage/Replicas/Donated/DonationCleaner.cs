using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>
/// Closes and reopens models around the deletion of slices and empty folders. Callers choose what to delete, and
/// <see cref="ErasureGate"/> decides whether it may go.
/// </summary>
internal sealed class DonationCleaner(
    NodeStore store, DonationLedger ledger, ReplicaTable table, ModelTorrentManager torrents,
    IdenticalFileFinder identical, ModelFolderEraser eraser, DonatedReplicaLoader loader)
{
    /// <inheritdoc cref="ModelFolderEraser.CanErase"/>
    public bool CanErase(ReplicaFolder folder) => eraser.CanErase(folder);

    /// <summary>
    /// Permanently deletes trashed slices, partial data or duplicates from one folder. Returns the slices for which
    /// the reason held; the others are unchanged.
    /// </summary>
    public async Task<SliceSet> EraseAsync(
        LocalReplica replica, ReplicaFolder folder, SliceSet wanted, ErasureReason reason, CancellationToken stopping)
    {
        var permitted = SliceSet.Empty;
        List<DeduplicationCandidateFile> others = [];
        await eraser.EraseSlicesAsync(replica, folder, wanted, reason, CloseAsync, stopping);
        if (permitted.IsEmpty) return permitted;
        foreach (var slice in replica.GetSlicesIn(folder, permitted).Slices) replica.Slices[slice].IsDropped = false;
        folder.Scan.UnfinishedBytes = folder.Scan.UnfinishedBytes.RemoveRange(permitted.Slices);
        IdenticalFileFinder.OnUnlinked(others);
        if (await eraser.IsEmptyAsync(replica, folder)) await RemoveClosedAsync(replica, folder, stopping);
        else await torrents.ReopenAsync(replica, stopping);
        await ledger.RecountAsync(folder.Donation!.Value, stopping);
        return permitted;

        async Task<bool> CloseAsync(SliceSet slices)
        {
            permitted = slices;
            var here = replica.GetSlicesIn(folder, slices);
            foreach (var slice in here.Slices.Where(replica.Trash.Contains))
                replica.SetState(slice, SliceState.Missing);
            await torrents.CloseAsync(replica, stopping);
            folder.Scan.Changes++;
            replica.Pieces.Forget(here.Except(replica.NotMissing).Except(folder.Partial));
            others.AddRange(DeduplicationCandidateFile.List(replica, folder)
                .Where(file => file.Slices.Any(slices.Contains)).SelectMany(identical.FindHardLinks));
            return others.Count > 0;
        }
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
        foreach (var kept in await eraser.EraseFlaggedAsync(stopping)) await loader.ReloadAsync(kept, stopping);
        foreach (var model in store.Unshared.List()) await RemoveEmptyFoldersAsync(model, stopping);
    }

    private async Task RemoveClosedAsync(LocalReplica replica, ReplicaFolder folder, CancellationToken stopping)
    {
        var isLast = replica.Folders.Length == 1;
        Action unload = isLast ? () => table.Remove(replica) : () => replica.RemoveFolder(folder);
        var isRemoved = await eraser.TryRemoveAsync(replica, folder, unload, stopping);
        if (!isRemoved && !replica.Folders.Contains(folder)) replica.AddFolder(folder);
        if (!isRemoved || !isLast) await torrents.ReopenAsync(replica, stopping);
    }
}
