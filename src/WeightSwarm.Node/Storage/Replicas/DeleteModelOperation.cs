using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Deletes a model from all donated folders at the user's request, without proof of other replicas. First stops
/// advertising it and stores the request, so missing data is never advertised and the deletion resumes after a crash or
/// when a disk comes back. Files are only unlinked, so other hard links keep their data.
/// </summary>
internal sealed partial class DeleteModelOperation(
    NodeStore store, DonationLedger ledger, ReplicaTable table, ReplicaWarnings warnings, StoredSliceTracker holdings,
    IdenticalFileFinder identical, LocalModelSeeder locals, BackupRollbackDetector generations,
    LocalReplicaLoader loader, Clock clock, ILogger<DeleteModelOperation> log)
{
    private const long RetryMs = 60_000;

    private long _retryAtMs = long.MinValue;

    /// <summary>
    /// Deletes a model from all donated folders. Any folder that cannot be deleted now stays flagged for deletion
    /// (<see cref="ModelFolderStateKey.Delete"/>).
    /// </summary>
    public async Task DeleteAsync(Hash256 model, CancellationToken stopping)
    {
        var linked = table.Models.TryGetValue(model, out var replica)
            ? DeduplicationCandidateFile.ListAll(replica).SelectMany(identical.FindHardLinks).ToList() : [];
        // The store does not list a second copy on a disk that was taken over.
        foreach (var donation in ledger.GetStatus().Where(d => d.State != DonatedFolderState.Away)
            .Select(d => d.Donation))
            if (DonatedFolderStructure.GetModelFolder(donation.Path, model) is var folder
                && HungFolderGuard.Run(donation.Path, () => Directory.Exists(folder)))
                store.Models.Add(new LocalModelKey(model, folder), donation.Id, []);
        holdings.PublishCapacity();
        await loader.UnloadAsync(model, stopping);
        store.Models.MarkForDeletion(model);
        // A move to another donated folder stops after its current write.
        if (replica is not null) await Task.Run(() => replica.WriteLock.EnterScope().Dispose(), stopping);
        foreach (var local in store.Models.ListFolders(model)) await EraseAsync(local, stopping);
        store.Entries.Remove(model);
        IdenticalFileFinder.OnUnlinked(linked);
        await holdings.SettleReservationsAsync(stopping);
        holdings.PublishCapacity();
    }

    public async Task UpdateAsync(CancellationToken stopping)
    {
        if (clock.Now.MonotonicMs < _retryAtMs) return;
        foreach (var key in store.Models.Flags.List(ModelFolderStateKey.Delete))
            if (store.Models.Find(key) is { } local)
                await EraseAsync(local, stopping);
    }

    private async Task EraseAsync(LocalModelFolder local, CancellationToken stopping)
    {
        if (local.Donation is not { } id || ledger.GetStatus(id) is not { State: not DonatedFolderState.Away } status)
            return;
        var key = local.Key;
        try
        {
            await locals.OnDeletingAsync(id, stopping);
            await HungFolderGuard.RunAsync(
                status.Donation.Path, () => EraseFiles(local, status), HungFolderGuard.SlowSeconds);
            // An older backup of the store must not claim these files. This comes last because it needs free space.
            generations.MarkChanged(id);
            generations.Update(ledger.GetStatus(id) ?? status);
            locals.Forget(key);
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

    private void EraseFiles(LocalModelFolder local, DonatedFolderStatus status)
    {
        var donation = status.Donation.Path;
        var (model, folder) = local.Key;
        var quarantine = DonatedFolderStructure.GetQuarantineFolder(donation);
        if (Directory.Exists(quarantine))
            foreach (var piece in Directory.GetFiles(quarantine, $"*-{model.ToString()[..16]}-*"))
                File.Delete(piece);
        if (!Directory.Exists(folder)) return;
        if (store.Entries.Get(model) is { } entry
            && ModelMetadataProvider.Read(store.Content, entry).Content is { } content)
            SliceEraser.EraseAll(content, locals.OpenFolder(content, local.Key, status).Files, folder);
        else
            Directory.Delete(folder, recursive: true);
        FileFlusher.FlushFolder(DonatedFolderStructure.GetModelsFolder(donation));
    }

    [LoggerMessage(2035, LogLevel.Information, "Deleted the model in {Folder} at the user's request")]
    private partial void LogDeleted(string folder);
}
