using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Finds models that are on disk but not in the database, because the database was lost or the disk came from another
/// node. It searches the donated folders, and the state folder's symbolic links to the user's own files. Models with a
/// known catalogue entry are queued for verification; the rest are left alone.
/// </summary>
internal sealed partial class UnrecordedReplicaFinder(
    NodeStore store, DonationLedger ledger, StateFolder state, SwarmHandle swarm, ListingLookup listings,
    ModelContentProvider contents, ReplicaWorkQueue queue, ReplicaTable table, ReplicaReconciler reconciler,
    UncheckedSliceTracker checks, Clock clock, ILogger<UnrecordedReplicaFinder> log) : PeriodicLoop(clock)
{
    // Other work of the replica loop waits for at most this many models.
    private const int ModelsPerBatch = 256;

    private DiskSearchInputs? _inputs;
    private long _dueMs;

    /// <summary>
    /// The state that a disk search depends on: the stored entries, the numbers of donated folders and catalogued
    /// models, whether unrecorded folders are waiting, and the timings. A change starts the next search early.
    /// </summary>
    private sealed record DiskSearchInputs(
        object Entries, int Donations, int Catalogued, bool IsAwaited, TimingProfile Timings);

    protected override long IntervalMs => 1_000;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        // Until a disk's recovery metadata has been imported, the entries change with each of its models.
        var donations = ListDonations();
        if (!donations.TrueForAll(donation => checks.Imported.Contains(donation.Id))) return;
        var inputs = new DiskSearchInputs(
            store.Entries.Snapshot, donations.Count, (await swarm.GetViewAsync(stopping))?.Models.Length ?? 0,
            checks.HasUnloadedFolders, swarm.Timings);
        if (inputs == _inputs && Clock.Now.MonotonicMs < _dueMs) return;
        await SearchAsync(stopping);
        if (inputs.IsAwaited)
            queue.Post(_ =>
            {
                foreach (var donation in donations) checks.OnSearched(donation.Id);
                return Task.CompletedTask;
            });
        (_inputs, _dueMs) = (inputs with { IsAwaited = false }, Clock.Now.MonotonicMs + inputs.Timings.PlanMs);
    }

    /// <summary>
    /// Searches once for models that are on disk but not in the database, and loads them for verification. Thread-safe.
    /// </summary>
    public async Task SearchAsync(CancellationToken cancellation)
    {
        try
        {
            // The metadata of the others must come from peers, which can take long.
            var isKnown = ListUnrecorded().ToLookup(each => store.Entries.Get(each.Key.Model) is { } entry
                && store.Content.GetSize(entry.MetainfoHash) is not null);
            using (checks.StartLoading()) await LoadAsync(isKnown[true], cancellation);
            await LoadAsync(isKnown[false], cancellation);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A donated volume can disappear at any time. It is searched again when it returns.
            LogNotReadable(e.Message);
        }
    }

    private List<Donation> ListDonations() =>
        [.. ledger.GetStatus().Where(UncheckedSliceTracker.IsSearched).Select(status => status.Donation)];

    private IEnumerable<(LocalModelKey Key, Guid? Donation)> ListUnrecorded()
    {
        var known = store.Models.List();
        var inPlace = known.Where(m => m.InPlace).Select(m => m.Key.Model).ToHashSet();
        var folders = known.Select(m => m.Key).ToHashSet();
        var links = Path.Combine(state.FolderPath, "in-place");
        foreach (var (model, saveFolder) in DonationStructure.ListModelFolders(links))
            if (!inPlace.Contains(model) && Disk.Of(saveFolder).RunOr(
                    null, () => InPlaceModelFiles.FindOwnerFolder(saveFolder)) is { } ownerFolder)
                yield return (new LocalModelKey(model, ownerFolder), null);
        foreach (var donation in ListDonations())
            foreach (var (model, folder) in donation.Disk.RunOr(
                    [], () => DonationStructure.ListModels(donation.Path).ToList()))
                if (!folders.Contains(new LocalModelKey(model, folder)))
                    yield return (new LocalModelKey(model, folder), donation.Id);
    }

    private async Task LoadAsync(
        IEnumerable<(LocalModelKey Key, Guid? Donation)> folders, CancellationToken cancellation)
    {
        foreach (var batch in folders.Chunk(ModelsPerBatch))
        {
            var isQueued = false;
            foreach (var (key, donation) in batch) isQueued |= await TryQueueAsync(key, donation, cancellation);
            // Without this wait, the next search would queue the same models again.
            if (isQueued) await queue.InvokeAsync(_ => Task.FromResult(true)).WaitAsync(cancellation);
        }
    }

    private async Task<bool> TryQueueAsync(LocalModelKey key, Guid? donation, CancellationToken cancellation)
    {
        if ((table.GetContent(key.Model) ?? await FindContentAsync(key.Model, cancellation)) is not { } content)
            return false;
        ImmutableArray<UserFileFingerprint> files = donation is not null ? []
            : Disk.Of(key.Folder).RunOr([], () => InPlaceModelFiles.ReadStamps(content.Manifest, key.Folder));
        // The user's disk is unavailable; a later pass checks it again.
        if (donation is null && files.IsEmpty) return false;
        var local = new LocalModelFolder(key, donation, SliceSet.Empty, files);
        queue.Post(stopping => reconciler.RebuildAsync(local, content.Entry, stopping));
        return true;
    }

    private async Task<ModelContent?> FindContentAsync(Hash256 model, CancellationToken cancellation)
    {
        var stored = store.Entries.Get(model);
        if (stored is not null && ModelContentProvider.ReadKnown(store.Content, stored).Content is { } content)
            return content;
        // A deleted model's folder remains if someone put other files in it.
        if (stored is null && store.Unshared.List().Contains(model)) return null;
        var listing = await listings.FindAsync(model, cancellation);
        return listing.Entry is { } entry ? (await contents.GetAsync(entry, cancellation)).Content : null;
    }

    [LoggerMessage(2040, LogLevel.Warning,
        "Cannot search the disks for models that the database does not list: {Problem}")]
    private partial void LogNotReadable(string problem);
}
