using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>
/// Deletes data from model folders that the torrent engine has closed. A failure raises a warning, and delays the next
/// attempt by a minute.
/// </summary>
internal sealed partial class ModelFolderEraser(
    NodeStore store, DonationLedger ledger, ReplicaWarnings warnings, DonatedModelFolders folders, Clock clock,
    ILogger<ModelFolderEraser> log)
{
    private const long RetryMs = 60_000;

    private long _retryAtMs = long.MinValue;

    /// <summary>Whether a folder is writable and not waiting to retry a failed deletion.</summary>
    public bool CanErase(ReplicaFolder folder) => folder.IsWritable && clock.Now.MonotonicMs >= folder.RetryAtMs;

    /// <summary>Whether a folder contains nothing but unfinished fetches.</summary>
    public async Task<bool> IsEmptyAsync(LocalReplica replica, ReplicaFolder folder)
    {
        if (!replica.GetSlicesIn(folder, replica.NotMissing).IsEmpty || !folder.Partial.IsEmpty
            || !replica.Moving.IsEmpty || store.Trash.ListSlices(folder.Key).Count > 0) return false;
        try
        {
            return (await new FolderScan(replica, folder, store).FindUnknownAsync()).IsEmpty;
        }
        catch (Exception e) when (e is IOException and not NodeStoreException or UnauthorizedAccessException)
        {
            OnFailed(replica, folder, $"cannot read {folder.SaveFolder}", e);
            return false;
        }
    }

    /// <summary>
    /// Deletes slices, sparing <paramref name="kept"/> and any unrecorded data. <paramref name="isLinked"/> means that
    /// other models share their files.
    /// </summary>
    public async Task EraseSlicesAsync(
        LocalReplica replica, ReplicaFolder folder, SliceSet slices, SliceSet kept, bool isLinked)
    {
        try
        {
            ledger.Rollbacks.IncrementBeforeDeletion(folder.Donation!.Value);
            var unknown = await new FolderScan(replica, folder, store).FindUnknownAsync();
            var all = unknown.Union(replica.Moving).Except(slices).Union(kept);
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
            folder.Duplicates = folder.Duplicates.Except(slices);
            store.Trash.RemoveEmptied(folder.Key, slices.Slices);
            warnings.Clear(DiagnosticKinds.FilesRefused, folder.SaveFolder);
            LogErased(replica.Entry.Model, slices.Count, folder.SaveFolder, left);
        }
        catch (Exception e) when (e is IOException and not NodeStoreException or UnauthorizedAccessException)
        {
            // They stay marked, so the deletion is retried.
            OnFailed(replica, folder, $"cannot free space in {folder.SaveFolder}", e);
        }
    }

    /// <summary>Deletes an empty model folder and its database rows. Returns false on failure.</summary>
    public async Task<bool> TryRemoveAsync(LocalReplica replica, ReplicaFolder folder, CancellationToken stopping)
    {
        try
        {
            await folders.OnDeletingAsync(folder.Donation!.Value, stopping);
            if (!await HungFolderGuard.RunAsync(
                    folder.Disk, () => SliceEraser.EraseAll(replica.Content, folder.Files, folder.SaveFolder),
                    HungFolderGuard.SlowSeconds))
                LogNotEmpty(folder.SaveFolder);
            store.ForgetFolder(folder.Key);
            warnings.ClearFolder(folder.SaveFolder);
            return true;
        }
        catch (Exception e) when (e is IOException and not NodeStoreException or UnauthorizedAccessException)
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
                && HungFolderGuard.Run(donation.Path, () => Directory.Exists(folder)))
                store.Models.Add(new LocalModelKey(model, folder), donation.Id, []);
    }

    /// <summary>Resumes the deletions that the user requested, after a crash, an error or a disk's absence.</summary>
    public async Task EraseFlaggedAsync(CancellationToken stopping)
    {
        if (clock.Now.MonotonicMs < _retryAtMs) return;
        foreach (var key in store.Models.Flags.List(ModelFolderStateKey.Delete))
            if (store.Models.Find(key) is { } local)
                await EraseAsync(local, stopping);
    }

    /// <summary>Deletes a folder that is flagged for deletion, if its disk is available.</summary>
    public async Task EraseAsync(LocalModelFolder local, CancellationToken stopping)
    {
        if (local.Donation is not { } id || ledger.GetStatus(id) is not { State: not DonationState.Away } status)
            return;
        var key = local.Key;
        try
        {
            await folders.OnDeletingAsync(id, stopping);
            await HungFolderGuard.RunAsync(
                status.Donation.Path, () => EraseFiles(local, status), HungFolderGuard.SlowSeconds);
            // An older backup of the store must not claim these files. This comes last because it needs free space.
            ledger.Rollbacks.MarkChanged(id);
            ledger.Rollbacks.Update(ledger.GetStatus(id) ?? status);
            store.ForgetFolder(key);
            warnings.ClearFolder(key.Folder);
            LogDeleted(key.Folder);
        }
        catch (Exception e) when (e is IOException and not NodeStoreException or UnauthorizedAccessException)
        {
            _retryAtMs = clock.Now.MonotonicMs + RetryMs;
            warnings.SetFileError(key.Folder, $"{key.Folder} could not be deleted (will retry)", e);
        }
        await ledger.RecountAsync(id, stopping);
    }

    private void EraseFiles(LocalModelFolder local, DonationStatus status)
    {
        var donation = status.Donation.Path;
        var (model, folder) = local.Key;
        var quarantine = DonationStructure.GetQuarantineFolder(donation);
        if (Directory.Exists(quarantine))
            foreach (var piece in Directory.GetFiles(quarantine, $"*-{model.ToString()[..16]}-*"))
                File.Delete(piece);
        if (!Directory.Exists(folder)) return;
        if (store.Entries.Get(model) is { } entry
            && ModelContentProvider.Read(store.Content, entry).Content is { } content)
            SliceEraser.EraseAll(content, folders.OpenFolder(content, local.Key, status).Files, folder);
        else
            Directory.Delete(folder, recursive: true);
        FileFlusher.FlushFolder(DonationStructure.GetModelsFolder(donation));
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

    [LoggerMessage(2035, LogLevel.Information, "Deleted the model in {Folder} at the user's request")]
    private partial void LogDeleted(string folder);
}
