using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>Creates and opens the subfolders in which donated folders store models.</summary>
internal sealed class DonatedModelFolders(
    NodeStore store, DonationLedger ledger, ReplicaWarnings warnings, StoredSliceTracker tracker,
    ErasureGate gate, IEnumerable<IModelFolderObserver> observers)
{
    /// <summary>
    /// Creates and records a model's subfolder in a donated folder. Returns null on failure, with a warning for a disk
    /// error.
    /// </summary>
    public async Task<ReplicaFolder?> CreateFolderAsync(
        ModelContent content, Guid donation, CancellationToken stopping)
    {
        if (ledger.GetStatus(donation) is not { IsWritable: true } status) return null;
        var key = GetKey(content, status.Donation);
        try
        {
            // Files that the database does not list may be complete slices.
            if (await status.Donation.Disk.RunAsync(() => DiskFiles.FolderExists(key.Folder)))
                store.Models.Flags.Set(key, ModelFolderStateKey.Scan);
            await status.Donation.Disk.RunAsync(() =>
            {
                DiskFiles.CreateFolder(key.Folder);
                DiskFiles.FlushFolder(Path.GetDirectoryName(key.Folder)!);
            }, Disk.SlowSeconds);
            tracker.SaveEntry(content.Entry);
            var folder = await status.Donation.Disk.RunAsync(
                () => OpenFolder(content, key, status));
            store.Models.Add(key, donation, []);
            warnings.Clear(DiagnosticKinds.FilesRefused, key.Folder);
            await OnCreatedAsync(content, donation, key.Folder, stopping);
            return folder;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warnings.SetFileError(key.Folder, $"{content.Entry.Model}: cannot create {key.Folder}", e);
            return null;
        }
    }

    /// <summary>
    /// Makes a hashed and flushed download, which has the given slices, the model's subfolder. The model must not be
    /// loaded. Unless the download is complete, an existing subfolder stays as it is.
    /// </summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public async Task ImportAsync(
        ModelContent content, string source, SliceSet slices, Donation donation, CancellationToken stopping)
    {
        var (entry, key) = (content.Entry, GetKey(content, donation));
        var (folder, isComplete) = (key.Folder, slices.Count == entry.Slices);
        if (isComplete)
        {
            var suspect = store.Scrubs.ListSuspect(key);
            await gate.ClearForDownloadAsync(content, donation, source);
            foreach (var slice in suspect) tracker.ClearSuspect(key, slice);
        }
        else if (await donation.Disk.RunAsync(() => DiskFiles.FolderExists(folder))) return;
        var layout = ModelDiskLayout.Create(content, ledger.SplitsDownloads(donation.Id));
        tracker.SaveEntry(entry);
        await donation.Disk.RunAsync(
            () =>
            {
                if (isComplete) DownloadedFileMover.Place(source, folder, content.Metainfo, layout);
                else DownloadedFileMover.Link(source, folder, content, slices);
            },
            Disk.NoLimit);
        await OnCreatedAsync(content, donation.Id, folder, stopping);
        store.Models.Add(key, donation.Id, []);
        store.Unshared.Remove(entry.ModelId);
        foreach (var slice in slices.Slices) store.Models.MarkSliceVerified(key, slice);
        ledger.Rollbacks.MarkChanged(donation.Id);
    }

    /// <summary>
    /// Opens a model's subfolder in an available donated folder. If it has one file per slice and the catalogue's slice
    /// size has since changed, also saves the slice size that those files were written with.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public ReplicaFolder OpenFolder(ModelContent content, LocalModelKey key, DonationStatus status)
    {
        var flags = store.Models.Flags;
        var cut = (int?)flags.GetNumber(key, ModelFolderStateKey.Cut);
        var original =
            content with { Entry = content.Entry with { PiecesPerSlice = cut ?? content.Entry.PiecesPerSlice } };
        var files = OpenLayout(original, key, status);
        var missing = status.IsPool ? MissingPoolFiles.Find(content, files, key.Folder, GetRecordedSlices(key)) : null;
        var isWritable = status.IsWritable && missing is null;
        if (cut is not null && files.SlicePieces > 0 && isWritable)
            ModelDiskLayout.SaveSliceSize(key.Folder, cut.Value);
        return new ReplicaFolder(key, status.Donation.Id, key.Folder, files)
        {
            Disk = status.Donation.Disk,
            Volume = status.Volume,
            IsWritable = isWritable,
            IsOnPool = status.IsPool,
            Missing = missing,
            Partial = flags.GetPartial(key),
            Scan = { IsFlagged = flags.Has(key, ModelFolderStateKey.Scan) },
        };
    }

    public async Task OnDeletingAsync(Guid donation, CancellationToken stopping)
    {
        foreach (var observer in observers) await observer.OnDeletingAsync(donation, stopping);
    }

    private ModelDiskLayout OpenLayout(ModelContent content, LocalModelKey key, DonationStatus status)
    {
        var perSlice = ledger.UsesSliceFiles(status.Donation.Id);
        if (!status.IsPool) return ModelDiskLayout.Open(content, perSlice, key.Folder);
        // A pool cannot merge a folder of slices with a whole file of the same name on a disk that returns.
        var wasSplit = store.Models.Flags.Has(key, ModelFolderStateKey.Split);
        var startsSplit = !wasSplit && perSlice && store.Models.Find(key) is null;
        var files = ModelDiskLayout.Open(content, wasSplit || startsSplit, key.Folder);
        if (files.SlicePieces > 0 && !wasSplit) store.Models.Flags.Set(key, ModelFolderStateKey.Split);
        return files;
    }

    private SliceSet GetRecordedSlices(LocalModelKey key) => (store.Models.Find(key)?.Verified ?? SliceSet.Empty)
        .Union(store.Trash.GetRestorable(key)).Union(SliceSet.Create(store.Scrubs.ListSuspect(key)));

    private static LocalModelKey GetKey(ModelContent content, Donation donation) =>
        new(content.Entry.ModelId, DonationStructure.GetModelFolder(donation.Path, content.Entry.ModelId));

    private async Task OnCreatedAsync(
        ModelContent content, Guid donation, string folder, CancellationToken stopping)
    {
        foreach (var observer in observers) await observer.OnCreatedAsync(content, donation, folder, stopping);
    }
}
