using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Loads models that are already on this machine, and serves and advertises the slices that the database lists for
/// them.
/// </summary>
internal sealed class LocalModelSeeder(
    NodeStore store, DonationLedger ledger, StateFolder state, StoredSliceTracker holdings,
    ModelTorrentManager torrents, UnrecordedSliceScanner strays, IEnumerable<IModelFolderObserver> observers)
{
    public IReadOnlyList<LocalModelFolder> ListInDonation(Guid donation) =>
        [.. store.Models.List().Where(m => m.Donation == donation)];

    /// <summary>
    /// Serves a model's verified slices. <paramref name="isComplete"/> is false if some files in the owner's own folder
    /// have changed; the torrent engine then sees only the unchanged files.
    /// </summary>
    /// <exception cref="TorrentEngineException">The engine rejected the model.</exception>
    public async Task ServeAsync(
        ModelContent content, LocalModelFolder local, bool isComplete, CancellationToken stopping)
    {
        var (entry, folder) = (content.Entry, local.Key.Folder);
        if (local.InPlace)
            InPlaceSeedingFolder.Link(
                content.Metainfo, folder, InPlaceSeedingFolder.GetSaveFolder(state, entry.ModelId));
        var replica = CreateReplica(content, local, isComplete);
        if (!await torrents.AddAsync(replica, trustedPieces: null, stopping))
            throw new TorrentEngineException($"{entry.Model} cannot be served from {folder}; see the log");
        holdings.PublishHeld(replica);
        if (!replica.InPlace) holdings.PublishTrash(replica);
        if (replica.NeedsScan) strays.StartScan(replica, stopping);
    }

    /// <summary>Stores the catalogue entry of a model that is not loaded yet, before its folder is created.</summary>
    public void SaveEntry(Entry entry)
    {
        if (store.Entries.Get(entry.ModelId) is { } stored && !LocalCatalogueEntryStore.HaveSameSlices(stored, entry))
            holdings.PublishDropped(entry.ModelId);
        store.Entries.Replace(entry);
    }

    public async Task OnCreatedAsync(ModelContent content, Guid donation, string folder, CancellationToken stopping)
    {
        foreach (var observer in observers) await observer.OnCreatedAsync(content, donation, folder, stopping);
    }

    /// <summary>Notifies the observers that the folder of an unloaded model is about to be deleted.</summary>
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
    /// Gets the file layout of a model folder, and records it in the folder if it can no longer be derived from the
    /// catalogue entry.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public ModelDiskLayout OpenFiles(ModelContent content, LocalModelKey key, Guid? donation)
    {
        var areCut = donation is { } id && ledger.UsesSliceFiles(id);
        if (areCut && store.Models.Marks.GetNumber(key, ModelFolderFlag.Cut) is { } pieces)
            ModelDiskLayout.PinCut(key.Folder, (int)pieces);
        return ModelDiskLayout.Open(content, areCut, key.Folder);
    }

    private LocalReplica CreateReplica(ModelContent content, LocalModelFolder local, bool isComplete)
    {
        var (key, entry) = (local.Key, content.Entry);
        var trash = local.InPlace ? SliceSet.Empty : store.Trash.GetRestorable(key);
        var suspect = SliceSet.Create(store.Scrubs.ListSuspect(key));
        return new LocalReplica(
            content, key, local.Donation, new SliceStates(entry.Model, entry.Slices, local.Verified, trash, suspect))
        {
            SaveFolder = !local.InPlace ? key.Folder
                : isComplete ? InPlaceSeedingFolder.GetSaveFolder(state, key.Model)
                : InPlaceSeedingFolder.GetUnchangedFolder(state, key.Model),
            DiskFiles = OpenFiles(content, key, local.Donation),
            Files = local.Files,
            Partial = store.Models.Marks.GetPartial(key),
            NeedsScan = store.Models.Marks.Has(key, ModelFolderFlag.Scan),
            Unscanned = local.InPlace ? SliceSet.Empty : SliceSet.All(entry.Slices),
        };
    }
}
