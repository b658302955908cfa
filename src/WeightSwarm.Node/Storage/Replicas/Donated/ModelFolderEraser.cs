using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>
/// Has <see cref="ErasureGate"/> delete data from model folders, and updates the database. A failure raises a warning,
/// and delays the next attempt by a minute.
/// </summary>
internal sealed partial class ModelFolderEraser(
    NodeStore store, DonationLedger ledger, ReplicaWarnings warnings, DonatedModelFolders folders, Clock clock,
    ErasureGate gate, ErasureEvidence evidence, DeletionOrders orders, ILogger<ModelFolderEraser> log)
{
    private const long RetryMs = 60_000;

    private long _retryAtMs = long.MinValue;

    /// <summary>Whether a folder and the database are writable, and no failed deletion is backing off.</summary>
    public bool CanErase(ReplicaFolder folder) =>
        folder.IsWritable && store.Writability.IsWritable && clock.Now.MonotonicMs >= folder.RetryAtMs;

    /// <summary>Whether a folder contains nothing but unfinished fetches.</summary>
    public async Task<bool> IsEmptyAsync(LocalReplica replica, ReplicaFolder folder)
    {
        try
        {
            return await evidence.HasOnlyLeftoversAsync(replica, folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            OnFailed(replica, folder, $"cannot read {folder.SaveFolder}", e);
            return false;
        }
    }

    /// <inheritdoc cref="ErasureGate.EraseSlicesAsync"/>
    public async Task EraseSlicesAsync(
        LocalReplica replica, ReplicaFolder folder, SliceSet wanted, ErasureReason reason,
        Func<SliceSet, Task<bool>> close, CancellationToken stopping)
    {
        try
        {
            if (await gate.EraseSlicesAsync(replica, folder, wanted, reason, close, stopping))
                warnings.Clear(DiagnosticKinds.FilesRefused, folder.SaveFolder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // They stay marked, so the deletion is retried.
            OnFailed(replica, folder, $"cannot free space in {folder.SaveFolder}", e);
        }
    }

    /// <summary>
    /// Deletes an empty model folder and its database rows, after calling <paramref name="unload"/>. Returns false on
    /// failure.
    /// </summary>
    public async Task<bool> TryRemoveAsync(
        LocalReplica replica, ReplicaFolder folder, Action unload, CancellationToken stopping)
    {
        Task DetachAsync()
        {
            unload();
            return folders.OnDeletingAsync(folder.Donation!.Value, stopping);
        }

        try
        {
            if (!await gate.RemoveEmptyFolderAsync(replica, folder, DetachAsync, stopping)) return false;
            store.ForgetFolder(folder.Key);
            warnings.ClearFolder(folder.SaveFolder);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            OnFailed(replica, folder, $"cannot remove {folder.SaveFolder}", e);
            return false;
        }
    }

    /// <summary>Adds every existing folder of a model to the database, so that a deletion covers them all.</summary>
    public void RecordAllFolders(Hash256 model)
    {
        // The store does not list a second copy on a disk that was taken over.
        foreach (var donation in ledger.GetStatus().Where(d => d.State != DonationState.Away)
            .Select(d => d.Donation))
            if (DonationStructure.GetModelFolder(donation.Path, model) is var folder
                && donation.Disk.Run(() => DiskFiles.FolderExists(folder)))
                store.Models.Add(new LocalModelKey(model, folder), donation.Id, []);
    }

    /// <summary>
    /// Resumes the deletions that the user ordered, after a crash, an error or a disk's absence. Returns the models
    /// whose order has been revoked since. A scan finds their data when they are loaded again.
    /// </summary>
    public async Task<List<Hash256>> EraseFlaggedAsync(CancellationToken stopping)
    {
        List<Hash256> kept = [];
        foreach (var key in store.Models.Flags.List(ModelFolderStateKey.Delete))
        {
            var state = await orders.CheckAsync(key, isPostponed: true, stopping);
            if (state == DeletionOrderState.Revoked)
            {
                store.Models.Flags.Set(key, ModelFolderStateKey.Scan);
                store.Models.Flags.Clear(key, ModelFolderStateKey.Delete);
                warnings.ClearFolder(key.Folder);
                LogRevoked(key.Folder);
                kept.Add(key.Model);
            }
            else if (clock.Now.MonotonicMs >= _retryAtMs && store.Models.Find(key) is { } local)
                await EraseAsync(local, isPostponed: true, stopping);
        }
        return kept;
    }

    /// <summary>Deletes a folder that is flagged for deletion, if its disk is available.</summary>
    public async Task EraseAsync(LocalModelFolder local, bool isPostponed, CancellationToken stopping)
    {
        if (local.Donation is not { } id || ledger.GetStatus(id) is not { State: not DonationState.Away } status)
            return;
        var key = local.Key;
        try
        {
            await folders.OnDeletingAsync(id, stopping);
            var isErased = await gate.EraseModelAsync(
                key, status.Donation, isPostponed, content => folders.OpenFolder(content, key, status).Files, stopping);
            if (!isErased) return;
            // An older backup of the store must not claim these files. This comes last because it needs free space.
            ledger.Rollbacks.MarkChanged(id);
            ledger.Rollbacks.Update(ledger.GetStatus(id) ?? status);
            store.ForgetFolder(key);
            warnings.ClearFolder(key.Folder);
            LogDeleted(key.Folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _retryAtMs = clock.Now.MonotonicMs + RetryMs;
            warnings.SetFileError(key.Folder, $"{key.Folder} could not be deleted (will retry)", e);
        }
        await ledger.RecountAsync(id, stopping);
    }

    private void OnFailed(LocalReplica replica, ReplicaFolder folder, string problem, Exception error)
    {
        folder.RetryAtMs = clock.Now.MonotonicMs + RetryMs;
        warnings.SetFileError(folder.SaveFolder, $"{replica.Entry.Model}: {problem}", error);
    }

    [LoggerMessage(2532, LogLevel.Information, "Keeping {Folder}: the reason for deleting it no longer holds")]
    private partial void LogRevoked(string folder);

    [LoggerMessage(2035, LogLevel.Information, "Deleted the model in {Folder} at the user's request")]
    private partial void LogDeleted(string folder);
}
