using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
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
    Clock clock, ILogger<UnrecordedReplicaFinder> log) : PeriodicLoop(clock)
{
    private DiskSearchInputs? _inputs;
    private long _dueMs;

    /// <summary>
    /// The state that a disk search depends on: the stored entries, the numbers of donated folders and catalogued
    /// models, and the timings. A change starts the next search early.
    /// </summary>
    private sealed record DiskSearchInputs(object Entries, int Donations, int Catalogued, TimingProfile Timings);

    protected override long IntervalMs => 1_000;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var inputs = new DiskSearchInputs(
            store.Entries.Snapshot, ledger.GetStatus().Count(IsSearched),
            (await swarm.GetViewAsync(stopping))?.Models.Length ?? 0, swarm.Timings);
        if (inputs == _inputs && Clock.Now.MonotonicMs < _dueMs) return;
        await SearchAsync(stopping);
        (_inputs, _dueMs) = (inputs, Clock.Now.MonotonicMs + inputs.Timings.PlanMs);
    }

    /// <summary>
    /// Searches once for models that are on disk but not in the database, and queues them for verification.
    /// Thread-safe.
    /// </summary>
    public async Task SearchAsync(CancellationToken cancellation)
    {
        try
        {
            await RebuildAsync(cancellation);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A donated volume can disappear at any time. It is searched again when it returns.
            LogNotReadable(e.Message);
        }
    }

    private static bool IsSearched(DonationStatus status) =>
        status.State is DonationState.Present or DonationState.Draining;

    private async Task RebuildAsync(CancellationToken cancellation)
    {
        var known = store.Models.List();
        var inPlace = known.Where(m => m.InPlace).Select(m => m.Key.Model).ToHashSet();
        var folders = known.Select(m => m.Key).ToHashSet();
        var links = Path.Combine(state.FolderPath, "in-place");
        foreach (var (model, saveFolder) in DonationStructure.ListModelFolders(links))
            if (!inPlace.Contains(model) && Disk.Of(saveFolder).RunOr(
                    null, () => InPlaceModelFiles.FindOwnerFolder(saveFolder)) is { } ownerFolder)
                await RebuildAsync(new LocalModelKey(model, ownerFolder), donation: null, cancellation);
        foreach (var donation in ledger.GetStatus().Where(IsSearched).Select(d => d.Donation))
            foreach (var (model, folder) in donation.Disk.RunOr(
                    [], () => DonationStructure.ListModels(donation.Path).ToList()))
                if (!folders.Contains(new LocalModelKey(model, folder)))
                    await RebuildAsync(new LocalModelKey(model, folder), donation.Id, cancellation);
    }

    private async Task RebuildAsync(LocalModelKey key, Guid? donation, CancellationToken cancellation)
    {
        if ((table.GetContent(key.Model) ?? await FindContentAsync(key.Model, cancellation)) is not { } content) return;
        ImmutableArray<UserFileFingerprint> files = donation is not null ? []
            : Disk.Of(key.Folder).RunOr([], () => InPlaceModelFiles.ReadStamps(content.Manifest, key.Folder));
        // The user's disk is unavailable; a later pass checks it again.
        if (donation is null && files.IsEmpty) return;
        var local = new LocalModelFolder(key, donation, SliceSet.Empty, files);
        queue.Post(stopping => reconciler.RebuildAsync(local, content.Entry, stopping));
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
