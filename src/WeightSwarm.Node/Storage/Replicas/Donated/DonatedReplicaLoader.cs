using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>
/// Loads a model from all donated folders that have part of it. Slices in unusable folders are reported as temporarily
/// unavailable ("away"): the network counts them like those of an offline node, not as lost.
/// </summary>
internal sealed partial class DonatedReplicaLoader(
    NodeStore store, DonationLedger ledger, BackupRollbackDetector generations, SwarmHandle swarm,
    ReplicaWorkQueue queue, ReplicaTable table, ReplicaWarnings warnings, StoredSliceTracker holdings,
    ModelTorrentManager torrents, LocalModelSeeder locals, ILogger<DonatedReplicaLoader> log)
{
    private sealed record LoadedReplicaFolder(
        ReplicaFolder Folder, SliceSet Verified, SliceSet Trash, SliceSet Suspect);

    /// <summary>Loads a model, unless it is already loaded or is in no donated folder.</summary>
    /// <exception cref="TorrentEngineException">The engine rejected the model.</exception>
    /// <exception cref="IOException">A folder cannot be read.</exception>
    public async Task LoadAsync(ValidatedModelMetadata content, CancellationToken stopping)
    {
        var model = content.Entry.ModelId;
        if (table.Models.ContainsKey(model)) return;
        var recorded = store.Models.ListFolders(model)
            .Where(local => !local.InPlace && !store.Models.Flags.Has(local.Key, ModelFolderStateKey.Delete)).ToList();
        if (!ForgetUnavailable(model) && recorded.Count == 0) return;
        List<LoadedReplicaFolder> opened = [];
        foreach (var local in recorded)
            if (await TryOpenAsync(content, local) is { } folder)
                opened.Add(folder);
        var replica = opened.Count == 0 ? null : CreateReplica(content, opened);
        if (replica is not null) await locals.ServeAsync(replica, stopping);
        else swarm.Post(new CoreInput.TrashedSlicesChanged(model, SliceSet.Empty));
        var held = replica?.Held ?? SliceSet.Empty;
        var away = recorded.Where(local => !opened.Exists(each => each.Folder.Key == local.Key))
            .SelectMany(local => local.Verified.Slices).Except(held.Slices);
        await holdings.PublishUnavailableAsync(content.Entry, SliceSet.Create(away), held, inPlace: false, stopping);
    }

    /// <summary>Unloads a model and loads it again from the donated folders that are available now.</summary>
    public Task ReloadAsync(Hash256 model, CancellationToken stopping) =>
        ReloadAsync([model], whileUnloaded: () => { }, stopping);

    /// <summary>
    /// Unloads models, runs an action that may change their database records, and loads them again. A model that fails
    /// to load is no longer advertised, and <c>ReplicaReconciler</c> retries it. Models served from the user's own
    /// files are not reloaded.
    /// </summary>
    public async Task ReloadAsync(IEnumerable<Hash256> models, Action whileUnloaded, CancellationToken stopping)
    {
        var unloaded = models.Distinct().Select(model => (Model: model, Old: table.Models.GetValueOrDefault(model)))
            .ToList();
        foreach (var (model, _) in unloaded.Where(each => each.Old is { InPlace: true })) ForgetUnavailable(model);
        unloaded.RemoveAll(each => each.Old is { InPlace: true });
        foreach (var old in unloaded.Select(each => each.Old).OfType<LocalReplica>())
            await torrents.CancelAndUnloadAsync(old, stopping);
        whileUnloaded();
        foreach (var (model, old) in unloaded)
        {
            await TryLoadAsync(model, old?.Content, stopping);
            var held = table.Models.GetValueOrDefault(model)?.Held ?? SliceSet.Empty;
            holdings.PublishLost(
                model, old?.Held.Slices.Except(held.Slices).Except(holdings.GetUnavailable(model).Slices) ?? []);
            // The planner has just undone any deletion that it decided on before the reload.
            await queue.DiscardRequestsAsync(swarm, model, stopping);
            store.Entries.Remove(model);
        }
        holdings.PublishCapacity();
    }

    /// <summary>Returns the path of a file in a folder that this process may not read; null if there is none.</summary>
    private static Task<string?> FindUnreadableAsync(ValidatedModelMetadata content, ReplicaFolder folder) => Task.Run(
        () => HungFolderGuard.RunOr(null, folder.Disk, () => folder.Files.All.Where(file => file.Pieces > 0)
            .Select(file => Path.Combine(folder.SaveFolder, content.Metainfo.Name, file.Path))
            .FirstOrDefault(FileAccessCheck.IsReadDenied)));

    /// <summary>Reloads a model if a file in one of its donated folders is no longer readable.</summary>
    public async Task<bool> ReloadIfUnreadableAsync(LocalReplica replica, CancellationToken stopping)
    {
        foreach (var folder in replica.Folders.Where(folder => folder.Donation is not null))
            if (await FindUnreadableAsync(replica.Content, folder) is not null)
            {
                await ReloadAsync(replica.Entry.ModelId, stopping);
                return true;
            }
        return false;
    }

    /// <summary>
    /// Stops waiting for a model's unavailable folders to come back, and clears their warnings. Returns whether it had
    /// any such folders.
    /// </summary>
    public bool ForgetUnavailable(Hash256 model)
    {
        if (!table.Unavailable.TryRemove(model, out var folders)) return false;
        foreach (var folder in folders)
            warnings.Clear(new ReplicaWarnings.UnreadableFilesProblem(folder.Key.Folder));
        return true;
    }

    private void AddUnavailable(UnavailableFolder folder) => table.Unavailable[folder.Key.Model] =
        table.Unavailable.GetValueOrDefault(folder.Key.Model, []).Add(folder);

    /// <summary>
    /// Calls <see cref="LoadAsync"/>, reading the metadata from the database if <paramref name="content"/> is null. On
    /// failure, logs why and stops advertising the model.
    /// </summary>
    public async Task TryLoadAsync(Hash256 model, ValidatedModelMetadata? content, CancellationToken stopping)
    {
        content ??= store.Entries.Get(model) is { } entry
            ? ModelMetadataProvider.ReadKnown(store.Content, entry).Content : null;
        try
        {
            if (content is not null) await LoadAsync(content, stopping);
            else ForgetUnavailable(model);
            if (!table.Models.ContainsKey(model) && !table.Unavailable.ContainsKey(model))
                holdings.PublishDropped(model);
        }
        catch (Exception e) when (e is TorrentEngineException or IOException and not NodeStoreException
            or UnauthorizedAccessException)
        {
            LogNotLoaded(content!.Entry.Model, e.Message);
            holdings.PublishDropped(model, isFault: true);
        }
    }

    private async Task<LoadedReplicaFolder?> TryOpenAsync(ValidatedModelMetadata content, LocalModelFolder local)
    {
        var (key, donation) = (local.Key, local.Donation!.Value);
        if (ledger.GetStatus(donation) is not { State: not DonatedFolderState.Away } status
            || generations.Compare(status) != FolderVersionComparison.InStep
            || TryOpen(content, key, status) is not { } folder)
        {
            AddUnavailable(new UnavailableFolder(key, donation, UnreadablePath: null));
            return null;
        }
        if (await FindUnreadableAsync(content, folder) is not { } path)
            return new LoadedReplicaFolder(
                folder, local.Verified, store.Trash.GetRestorable(key), SliceSet.Create(store.Scrubs.ListSuspect(key)));
        AddUnavailable(new UnavailableFolder(key, donation, path));
        LogNotLoaded(content.Entry.Model, $"{path}: permission denied");
        warnings.Set(
            new ReplicaWarnings.UnreadableFilesProblem(key.Folder),
            $"{content.Entry.Model} is not served from {status.Donation.Path}: the daemon may not read {path}",
            $"To serve it again, {DonatedFolderStructure.SuggestAccess(key.Folder, path)}", key.Model);
        return null;
    }

    private ReplicaFolder? TryOpen(ValidatedModelMetadata content, LocalModelKey key, DonatedFolderStatus status) =>
        HungFolderGuard.RunOr(null, status.Donation.Path, () =>
            // The engine creates a missing folder, which it cannot do on a read-only disk.
            status.IsWritable || Directory.Exists(key.Folder) ? locals.OpenFolder(content, key, status) : null);

    /// <summary>
    /// Assigns each slice to the folder that has it in the best state: verified, else in the trash, else suspect, else
    /// incomplete.
    /// </summary>
    private LocalReplica CreateReplica(ValidatedModelMetadata content, List<LoadedReplicaFolder> opened)
    {
        // Among equals, prefer a folder that can take more data: missing slices are fetched into the first.
        var available = (opened.Count == 1 ? [] : ledger.GetStatus())
            .ToDictionary(status => status.Donation.Id, s => s.AvailableBytes);
        opened = [.. opened.OrderByDescending(each => each.Folder.IsWritable)
            .ThenByDescending(each => available.GetValueOrDefault(each.Folder.Donation!.Value))];
        var homes = Enumerable.Range(0, content.Entry.Slices).Select(slice =>
            opened.Find(each => each.Verified.Contains(slice)) ?? opened.Find(each => each.Trash.Contains(slice))
            ?? opened.Find(each => each.Suspect.Contains(slice))
            ?? opened.Find(each => each.Folder.Partial.Contains(slice)) ?? opened[0]).ToArray();
        foreach (var each in opened)
        {
            var duplicates = SliceSet.Create(each.Verified.Slices.Concat(each.Trash.Slices).Concat(each.Suspect.Slices)
                .Where(slice => slice < homes.Length && homes[slice] != each));
            if (duplicates.IsEmpty) continue;
            store.Models.ForgetSlices(each.Folder.Key, duplicates);
            each.Folder.Scan.IsFlagged = true;
        }
        SliceSet Collect(Func<LoadedReplicaFolder, SliceSet> select) =>
            SliceSet.Create(Enumerable.Range(0, homes.Length).Where(slice => select(homes[slice]).Contains(slice)));
        var states = new SliceStateMachine(
            content.Entry.Model, homes.Length, Collect(f => f.Verified), Collect(f => f.Trash),
            Collect(f => f.Suspect));
        var replica = new LocalReplica(content, [.. opened.Select(each => each.Folder)], states)
        {
            Unscanned = SliceSet.All(homes.Length),
        };
        for (var slice = 0; slice < homes.Length; slice++) replica.SetFolder(slice, homes[slice].Folder);
        return replica;
    }

    [LoggerMessage(2092, LogLevel.Error, "{Model} is not served for now: {Problem}")]
    private partial void LogNotLoaded(string model, string problem);
}
