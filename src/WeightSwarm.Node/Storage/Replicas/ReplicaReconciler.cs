using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Keeps local replicas consistent with the database and the current network: every local model with a known catalogue
/// entry is loaded, and is shared only while its catalogue status (<see cref="ModelListing"/>) allows. A pass
/// that finds no change reads no files.
/// </summary>
internal sealed partial class ReplicaReconciler(
    NodeStore store, DonationLedger ledger, ListingLookup listings, ReplicaTable table,
    ReplicaReporter reporter, CapacityReporter capacity, LocalModelMetadataResolver resolver,
    InPlaceModelSeeder inPlace, DonatedReplicaLoader donated, OriginFallbackManager origins, StartupProgress startup,
    Clock clock, ILogger<ReplicaReconciler> log)
{
    private const long FirstRetryMs = 1_000, MaxRetryMs = 600_000;

    private readonly Dictionary<Hash256, LastReconciledState> _applied = [];

    /// <summary>
    /// A model's catalogue and database state at the last pass, and when to retry a failure (monotonic ms).
    /// </summary>
    private readonly record struct LastReconciledState(
        ModelListing Listing, CatalogueEntry? Stored, bool WasAccountedFor, long RetryAtMs, long BackoffMs,
        bool LackedMetadata);

    /// <summary>Reconciles every local model with the database and the catalogue.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        await UnloadUnprovableAsync(stopping);
        var (models, done) = (store.Models.ListIds(), 0);
        foreach (var gone in _applied.Keys.Where(model => !models.Contains(model))) _applied.Remove(gone);
        foreach (var (model, listing) in await listings.FindAsync(models, stopping))
        {
            startup.SetLoaded(done, models.Count);
            await ReconcileAsync(model, listing, stopping);
            startup.SetLoaded(++done, models.Count);
        }
    }

    /// <summary>Reconciles one model with the database and the catalogue, if this node stores it.</summary>
    public async Task RunAsync(Hash256 model, CancellationToken stopping)
    {
        if (store.Models.ListIds().Contains(model))
            await ReconcileAsync(model, await listings.FindAsync(model, stopping), stopping);
    }

    public Task RefreshAsync(Hash256 model, CancellationToken stopping)
    {
        _applied.Remove(model);
        return RunAsync(model, stopping);
    }

    /// <summary>
    /// Unloads a model that an error may have left half changed. A pass loads it again from the database, once
    /// <paramref name="backoffMs"/> has passed.
    /// </summary>
    public async Task ReloadLaterAsync(Hash256 model, long backoffMs, CancellationToken stopping)
    {
        var wasApplied = _applied.Remove(model, out var last);
        await donated.UnloadAsync(model, stopping);
        if (wasApplied)
            _applied[model] = last with { WasAccountedFor = false, RetryAtMs = clock.Now.MonotonicMs + backoffMs };
    }

    /// <summary>Records a model folder that is missing from the database, and starts verifying its files.</summary>
    public async Task RebuildAsync(LocalModelFolder local, CatalogueEntry entry, CancellationToken stopping)
    {
        var (key, donation, _, files) = local;
        var loaded = table.Models.GetValueOrDefault(key.Model);
        // A model is served either from the user's files or from donated folders.
        var addsDonatedFolder = loaded is { InPlace: false } && donation is not null;
        if (loaded is not null && !addsDonatedFolder) return;
        var disk = donation is { } id ? ledger.GetStatus(id)?.Donation.Path : key.Folder;
        if (store.Models.Find(key) is not null || disk is null
            || !Disk.Of(disk).RunOr(false, () => DiskFiles.FolderExists(key.Folder))) return;
        if (store.Entries.Get(key.Model) is null) store.Entries.Save(entry);
        store.Models.Flags.Set(key, ModelFolderStateKey.Scan);
        store.Models.Add(key, donation, files);
        LogRebuilding(entry.Model, key.Folder);
        _applied.Remove(key.Model);
        if (loaded is null) await ReconcileAsync(key.Model, await listings.FindAsync(key.Model, stopping), stopping);
        else await donated.ReloadAsync(key.Model, stopping);
    }

    /// <summary>
    /// Unloads the shared models, lets the caller switch networks, and loads them for the new network.
    /// </summary>
    public async Task ReplaceNetworkAsync(Func<Task> replaceCore, CancellationToken stopping)
    {
        foreach (var model in store.Models.ListIds())
            if (table.Models.GetValueOrDefault(model) is not { IsShared: false })
                await donated.UnloadAsync(model, stopping);
        // The new network's planner must not be told of the old one's fetches.
        foreach (var model in table.Dirty) reporter.ReportFetches(model);
        await replaceCore().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await reporter.DiscardRequestsAsync(model: null, stopping);
        _applied.Clear();
        origins.Reset();
        await RunAsync(stopping);
        capacity.Report();
    }

    /// <summary>
    /// Stops serving each model whose stored .torrent is lost. Its slices cannot be verified, so the network must not
    /// count them as replicas. The model is loaded again once the .torrent has been replaced.
    /// </summary>
    private async Task UnloadUnprovableAsync(CancellationToken stopping)
    {
        foreach (var hash in store.Content.Metainfos.TakeFailed())
            foreach (var replica in table.Models.Values.Where(replica => replica.Entry.MetainfoHash == hash))
            {
                LogTorrentLost(replica.Entry.Model);
                await donated.UnloadAsync(replica.Entry.ModelId, stopping);
            }
    }

    private async Task ReconcileAsync(Hash256 model, ModelListing listing, CancellationToken stopping)
    {
        var stored = store.Entries.Get(model);
        var wasApplied = _applied.TryGetValue(model, out var last);
        bool HasMetadataArrived() => last.LackedMetadata && !LacksMetadata(model);
        bool IsSameListing() => (last.Listing.State, last.Listing.IsPrivate) == (listing.State, listing.IsPrivate)
            && LocalCatalogueEntryStore.AreEqual(last.Listing.Entry, listing.Entry);
        bool IsReplicaStale() => table.Models.TryGetValue(model, out var replica) && replica.Listing != listing.State;
        var isSame = wasApplied && ReferenceEquals(last.Stored, stored) && last.WasAccountedFor == IsAccountedFor(model)
            && !HasMetadataArrived() && IsSameListing() && !IsReplicaStale();
        if (isSame && clock.Now.MonotonicMs < last.RetryAtMs)
        {
            // With the newest instance of the entry, the next comparison is by reference.
            _applied[model] = last with { Listing = listing };
            return;
        }
        var isDone = await ApplyAsync(model, listing, stopping);
        var backoff = isSame ? Math.Min(2 * last.BackoffMs, MaxRetryMs) : FirstRetryMs;
        _applied[model] = new LastReconciledState(
            listing, store.Entries.Get(model), IsAccountedFor(model),
            isDone ? long.MaxValue : clock.Now.MonotonicMs + backoff, backoff, !isDone && LacksMetadata(model));
    }

    private bool LacksMetadata(Hash256 model)
    {
        if (store.Entries.Get(model) is not { } entry) return false;
        return store.Content.GetSize(entry.MetainfoHash) is null || store.Content.GetSize(entry.ManifestHash) is null;
    }

    private bool IsAccountedFor(Hash256 model) =>
        table.Models.ContainsKey(model) || table.Unavailable.ContainsKey(model);

    /// <summary>Loads a replica and shares it if its catalogue status allows. False means retry later.</summary>
    private async Task<bool> ApplyAsync(Hash256 model, ModelListing listing, CancellationToken stopping)
    {
        var replica = table.Models.GetValueOrDefault(model);
        var (content, isFinal) = resolver.Resolve(model, listing, stopping);
        content ??= replica?.Content;
        if (content is null)
        {
            // Without its metadata the model cannot be loaded, but its owner can still see and remove it.
            if (store.Entries.Get(model) is null && listing.Entry is { } entry) store.Entries.Save(entry);
            return isFinal;
        }
        var isShared = listing.CanSeed(content.Entry);
        var isResliced = (replica?.Entry ?? store.Entries.Get(model)) is { } old
            && !LocalCatalogueEntryStore.HaveSameSlices(old, content.Entry);
        var changesPrivacy = isShared && replica?.IsPrivate != listing.IsPrivate;
        if (replica is not null && !isResliced && replica.IsShared == isShared && !changesPrivacy)
        {
            store.Entries.Replace(content.Entry);
            (replica.Content, replica.Listing) = (content.Detach(store.Content), listing.State);
            return isFinal;
        }
        // A model on an unavailable disk is not loaded, but may still have a holding.
        if (replica is not null || isResliced || !isShared) await donated.UnloadAsync(model, stopping);
        store.Entries.Replace(content.Entry);
        if (replica is { IsShared: true } && !isShared) LogNotShared(content.Entry.Model, listing.State);
        return await LoadAsync(content, stopping) && isFinal;
    }

    /// <summary>
    /// Starts serving a model from the location that has the most of it: one of the user's own folders, or the donated
    /// folders taken together. Ties go to the location with the fewest changed files. Returns false after an error that
    /// is worth retrying.
    /// </summary>
    private async Task<bool> LoadAsync(ModelContent content, CancellationToken stopping)
    {
        var failed = false;
        var all = store.Models.ListFolders(content.Entry.ModelId);
        var donatedCount = all.Where(m => !m.InPlace).SelectMany(m => m.Verified.Slices).Distinct().Count();
        // Null stands for all donated folders together.
        foreach (var local in all.Where(m => m.InPlace).Append(null)
            .OrderByDescending(m => m?.Verified.Count ?? donatedCount)
            .ThenBy(m => m is null ? 0 : InPlaceModelFiles.FindChanges(m.Key.Folder, m.Files).Length))
        {
            try
            {
                await (local is null
                    ? donated.LoadAsync(content, stopping) : inPlace.ResumeAsync(content, local, stopping));
            }
            catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
            {
                LogNotLoaded(content.Entry.Model, e.Message);
                failed = true;
            }
        }
        return !failed;
    }

    [LoggerMessage(2021, LogLevel.Information,
        "{Folder} has files of {Model} that are not in the database: verifying them")]
    private partial void LogRebuilding(string model, string folder);

    [LoggerMessage(2119, LogLevel.Warning,
        "The stored .torrent of {Model} is missing or corrupt; the model is not served until it has been replaced")]
    private partial void LogTorrentLost(string model);

    [LoggerMessage(2034, LogLevel.Information, "{Model} is no longer seeded ({State}); its files are kept")]
    private partial void LogNotShared(string model, ListingState state);

    [LoggerMessage(2031, LogLevel.Error, "{Model} cannot be served at the moment: {Problem}")]
    private partial void LogNotLoaded(string model, string problem);
}
