using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Decides in which donated folder a slice is stored, and creates the model's subfolder there. A model stays in one
/// donated folder while that has space, and then continues in another.
/// </summary>
internal sealed class SliceFolderSelector(
    NodeStore store, DonationLedger ledger, ReplicaTable table, ReplicaWarnings warnings, SliceTrashBin trash,
    IdenticalFileFinder identical, LocalModelSeeder locals)
{
    /// <summary>
    /// Chooses a donated folder with <paramref name="bytes"/> free, preferring those that have the model's files. If
    /// all are full, empties trash, and returns null if that is not enough. A model whose only data was in that trash
    /// is unloaded, which can happen to this model too.
    /// </summary>
    public async Task<Guid?> ChooseDonationAsync(ValidatedModelMetadata content, long bytes, CancellationToken stopping)
    {
        var model = content.Entry.ModelId;
        var excluded = table.ListUnavailableDonations(model);
        IReadOnlyCollection<Guid> preferred = table.Models.TryGetValue(model, out var replica)
            ? [.. replica.Folders.Select(folder => folder.Donation).OfType<Guid>()]
            : identical.FindDonationsWithSharedFiles(content);
        if (ledger.Choose(bytes, preferred, excluded) is { } chosen) return chosen.Id;
        var best = ledger.GetStatus().Where(d => d.AcceptsSlices && !excluded.Contains(d.Donation.Id))
            .MaxBy(d => d.AvailableBytes + table.GetReclaimableBytes(d.Donation.Id))?.Donation.Id;
        return best is { } id && await trash.FreeSpaceAsync(id, bytes, stopping) ? id : null;
    }

    /// <summary>
    /// Assigns a missing slice to a folder for download. Returns null if no donated folder has space, or if
    /// <see cref="ChooseDonationAsync"/> unloaded the model.
    /// </summary>
    public async Task<ReplicaFolder?> PlaceAsync(LocalReplica replica, int slice, CancellationToken stopping)
    {
        var (current, bytes) = (replica.GetFolder(slice), replica.Entry.GetSliceBytes(slice));
        if (ledger.GetStatus(current.Donation!.Value) is { AcceptsSlices: true } status
            && status.AvailableBytes >= bytes)
            return current;
        if (await ChooseDonationAsync(replica.Content, bytes, stopping) is not { } donation || !table.IsCurrent(replica)
            || await OpenFolderAsync(replica, donation, stopping) is not { } folder) return null;
        replica.SetFolder(slice, folder);
        replica.Unscanned = replica.Unscanned.With(slice);
        // The engine must reload the model after every such change, so later slices are redirected now too.
        foreach (var other in Enumerable.Range(0, replica.Entry.Slices).Where(replica.HasNoKnownData))
            replica.SetFolder(other, folder);
        return folder;
    }

    /// <summary>Returns a model's subfolder in a donated folder, creating it if necessary; null on failure.</summary>
    public async Task<ReplicaFolder?> OpenFolderAsync(LocalReplica replica, Guid donation, CancellationToken stopping)
    {
        if (replica.Folders.FirstOrDefault(folder => folder.Donation == donation) is { } known) return known;
        if (await CreateFolderAsync(replica.Content, donation, stopping) is not { } created) return null;
        replica.AddFolder(created);
        return created;
    }

    /// <summary>
    /// Creates and records a model's subfolder in a donated folder. Returns null on failure, with a warning for a disk
    /// error.
    /// </summary>
    public async Task<ReplicaFolder?> CreateFolderAsync(
        ValidatedModelMetadata content, Guid donation, CancellationToken stopping)
    {
        if (ledger.GetStatus(donation) is not { IsWritable: true } status) return null;
        var model = content.Entry.ModelId;
        var key = new LocalModelKey(model, DonatedFolderStructure.GetModelFolder(status.Donation.Path, model));
        try
        {
            // Files that the database does not list may be complete slices.
            if (await HungFolderGuard.RunAsync(status.Donation.Path, () => Directory.Exists(key.Folder)))
                store.Models.Flags.Set(key, ModelFolderStateKey.Scan);
            await HungFolderGuard.RunAsync(status.Donation.Path, () =>
            {
                Directory.CreateDirectory(key.Folder);
                FileFlusher.FlushFolder(Path.GetDirectoryName(key.Folder)!);
            }, HungFolderGuard.SlowSeconds);
            locals.SaveEntry(content.Entry);
            var folder = await HungFolderGuard.RunAsync(
                status.Donation.Path, () => locals.OpenFolder(content, key, status));
            store.Models.Add(key, donation, []);
            warnings.Clear(new ReplicaWarnings.FileIoProblem(key.Folder));
            await locals.OnCreatedAsync(content, donation, key.Folder, stopping);
            return folder;
        }
        catch (Exception e) when (e is IOException and not NodeStoreException or UnauthorizedAccessException)
        {
            warnings.SetFileError(key.Folder, $"{content.Entry.Model}: cannot create {key.Folder}", e);
            return null;
        }
    }
}
