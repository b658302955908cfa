using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>Opens the folders of models on this machine, and serves the slices that the database lists.</summary>
internal sealed class LocalModelSeeder(
    NodeStore store, DonationLedger ledger, StateFolder state, StoredSliceTracker holdings,
    ModelTorrentManager torrents, IEnumerable<IModelFolderObserver> observers)
{
    public IReadOnlyList<LocalModelFolder> ListInDonation(Guid donation) =>
        [.. store.Models.List().Where(m => m.Donation == donation)];

    /// <summary>
    /// Serves the verified slices of the user's own files. <paramref name="isComplete"/> is false if some files have
    /// changed; the torrent engine then sees only the unchanged files.
    /// </summary>
    /// <exception cref="TorrentEngineException">The engine rejected the model.</exception>
    public Task ServeInPlaceAsync(
        ValidatedModelMetadata content, LocalModelFolder local, bool isComplete, CancellationToken stopping)
    {
        var (key, entry) = (local.Key, content.Entry);
        var saveFolder = InPlaceModelFiles.GetSaveFolder(state, key.Model);
        var disk = InPlaceModelFiles.GetDisk(key.Folder, local.Files);
        var volume = HungFolderGuard.Run(disk, () =>
        {
            InPlaceModelFiles.Link(content.Metainfo, key.Folder, saveFolder);
            return FileChangeStamp.Read(disk)?.Device ?? 0;
        });
        var folder = new ReplicaFolder(
            key, donation: null, isComplete ? saveFolder : InPlaceModelFiles.GetUnchangedFolder(state, key.Model),
            ModelDiskLayout.CreateWhole(content.Metainfo))
        {
            Disk = disk,
            Volume = volume,
            Scan = { IsFlagged = store.Models.Flags.Has(key, ModelFolderStateKey.Scan) },
        };
        var suspect = SliceSet.Create(store.Scrubs.ListSuspect(key));
        var states = new SliceStateMachine(entry.Model, entry.Slices, local.Verified, trash: SliceSet.Empty, suspect);
        return ServeAsync(new LocalReplica(content, [folder], states) { Files = local.Files }, stopping);
    }

    /// <summary>Adds a new replica to the torrent engine, and advertises its verified slices.</summary>
    /// <exception cref="TorrentEngineException">The engine rejected the model.</exception>
    public async Task ServeAsync(LocalReplica replica, CancellationToken stopping)
    {
        if (!await torrents.AddAsync(replica, trustedPieces: null, stopping))
            throw new TorrentEngineException(
                $"{replica.Entry.Model} cannot be served from {replica.Folders[0].Key.Folder}; see the log");
        holdings.PublishHeld(replica);
        if (!replica.InPlace) holdings.PublishTrash(replica);
    }

    /// <summary>Saves a model's catalogue entry. Call before creating its folder or serving it.</summary>
    public void SaveEntry(CatalogueEntry entry)
    {
        if (store.Entries.Get(entry.ModelId) is { } stored && !LocalCatalogueEntryStore.HaveSameSlices(stored, entry))
            holdings.PublishDropped(entry.ModelId);
        store.Entries.Replace(entry);
    }

    public async Task OnCreatedAsync(
        ValidatedModelMetadata content, Guid donation, string folder, CancellationToken stopping)
    {
        foreach (var observer in observers) await observer.OnCreatedAsync(content, donation, folder, stopping);
    }

    public async Task OnDeletingAsync(Guid donation, CancellationToken stopping)
    {
        foreach (var observer in observers) await observer.OnDeletingAsync(donation, stopping);
    }

    /// <summary>
    /// Removes a model folder from the database, along with the model's catalogue entry if it was its last folder. No
    /// files are touched.
    /// </summary>
    public void Forget(LocalModelKey key)
    {
        store.Models.Remove(key);
        store.Entries.Remove(key.Model);
    }

    /// <summary>
    /// Opens a model's subfolder in an available donated folder. If it has one file per slice and the catalogue's slice
    /// size has since changed, also saves the slice size that those files were written with.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public ReplicaFolder OpenFolder(ValidatedModelMetadata content, LocalModelKey key, DonatedFolderStatus status)
    {
        var (marks, areCut) = (store.Models.Flags, ledger.UsesSliceFiles(status.Donation.Id));
        var cut = areCut ? (int?)marks.GetNumber(key, ModelFolderStateKey.Cut) : null;
        if (cut is not null && status.IsWritable) ModelDiskLayout.SaveSliceSize(key.Folder, cut.Value);
        var original =
            content with { Entry = content.Entry with { PiecesPerSlice = cut ?? content.Entry.PiecesPerSlice } };
        return new ReplicaFolder(
            key, status.Donation.Id, key.Folder, ModelDiskLayout.Open(original, areCut, key.Folder))
        {
            Disk = status.Donation.Path,
            Volume = status.Volume,
            IsWritable = status.IsWritable,
            Partial = marks.GetPartial(key),
            Scan = { IsFlagged = marks.Has(key, ModelFolderStateKey.Scan) },
        };
    }
}
