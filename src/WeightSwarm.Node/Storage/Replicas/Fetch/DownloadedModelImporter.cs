using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Turns a finished HTTP download into ordinary replicas in a donated folder. The node may delete them later, once the
/// network has enough other replicas.
/// </summary>
internal sealed class DownloadedModelImporter(
    NodeStore store, DonationLedger ledger, ReplicaTable table, SliceFetcher fetcher, ModelTorrentManager torrents,
    LocalModelSeeder locals, DonatedReplicaLoader loader, BackupRollbackDetector generations,
    StoredSliceTracker holdings)
{
    /// <summary>Moves a download to the model's folder and serves it. It must be complete and already hashed.</summary>
    /// <exception cref="IOException">The donated folder is unavailable, or a disk operation failed.</exception>
    public async Task IngestAsync(ReplicaWorkQueue.ImportDownloadedFilesRequest request, CancellationToken stopping)
    {
        var (entry, content) = (request.Content.Entry, request.Content);
        holdings.PublishAdded(entry.ModelId);
        if (ledger.GetStatus(request.Donation) is not { State: not DonatedFolderState.Away } status)
            throw new IOException($"the donated folder that contains '{request.Folder}' is unavailable");
        if (table.Models.TryGetValue(entry.ModelId, out var known))
        {
            if (known.Held.Count == entry.Slices)
            {
                // This may be the save folder itself, if an earlier run stopped before reporting success.
                if (!known.Folders.Any(each => DonatedFolderPaths.IsWithin(request.Folder, each.SaveFolder)))
                    await HungFolderGuard.RunAsync(
                        status.Donation.Path, () => Directory.Delete(request.Folder, recursive: true),
                        HungFolderGuard.SlowSeconds);
                return;
            }
            await fetcher.CancelAllAsync(known, stopping);
            await torrents.UnloadAsync(known, stopping);
        }
        var folder = DonatedFolderStructure.GetModelFolder(status.Donation.Path, entry.ModelId);
        var key = new LocalModelKey(entry.ModelId, folder);
        // Existing data is replaced with identical bytes, and is not trusted until they are in place.
        foreach (var slice in store.Scrubs.ListSuspect(key)) holdings.ClearSuspect(key, slice);
        store.Models.Remove(key);
        locals.SaveEntry(entry);
        var layout = ModelDiskLayout.Create(content, ledger.UsesSliceFiles(request.Donation));
        await HungFolderGuard.RunAsync(
            status.Donation.Path, () => DownloadedFileMover.Place(request.Folder, folder, content.Metainfo, layout),
            HungFolderGuard.NoLimit);
        await locals.OnCreatedAsync(content, request.Donation, folder, stopping);
        store.Models.Add(key, request.Donation, []);
        store.Unshared.Remove(entry.ModelId);
        var all = SliceSet.All(entry.Slices);
        foreach (var slice in all.Slices) store.Models.MarkSliceVerified(key, slice);
        generations.MarkChanged(request.Donation);
        await loader.LoadAsync(content, stopping);
        holdings.PublishCapacity();
    }
}
