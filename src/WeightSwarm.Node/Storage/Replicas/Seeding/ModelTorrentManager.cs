using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// Adds models to the torrent engine and removes them, telling it which pieces are verified. The engine keeps a model's
/// files open between <see cref="AddAsync"/> and <see cref="CloseAsync"/>, and nothing else may modify them in that
/// time.
/// </summary>
internal sealed partial class ModelTorrentManager(
    TorrentEngineHost host, ReplicaPeerConnector holders, StoredSliceTracker holdings,
    V1TorrentSeeder v1Torrents, NodeStore store,
    ReplicaTable table, ModelCatalogueStatusLookup listings, Clock clock, ILogger<ModelTorrentManager> log)
{
    private static readonly TimeSpan _flushTimeout = TimeSpan.FromSeconds(5);

    private long _additions;

    private ITorrentEngine Engine => host.Engine;

    /// <summary>
    /// Loads a model and, if the model is shared, adds it to the torrent engine. <paramref name="trustedPieces"/> flags
    /// the pieces known to be good; null means all pieces of stored slices and of slices in the trash. Returns false if
    /// the engine rejects the model.
    /// </summary>
    public async Task<bool> AddAsync(LocalReplica replica, bool[]? trustedPieces, CancellationToken stopping)
    {
        replica.Origin?.Dispose();
        // A new model is loaded at once, which shows that the engine accepts it. After a change, or if files are
        // missing, the engine checks the folder.
        var startsIdle = replica.Addition == 0 && !replica.Content.Metainfo.HasHashes
            && await Task.Run(() => OnDiskMetainfoFactory.HasAllFiles(replica), stopping);
        // A model on a hung disk is added all the same. It is then unloaded, and reported as away instead of lost.
        var first = replica.Folders[0];
        var hasSaveFolder = HungFolderGuard.RunOr(true, first.Disk, () => Directory.Exists(first.SaveFolder));
        replica.Content = replica.Content.Detach(store.Content);
        if (replica.Addition == 0)
        {
            var listing = await listings.FindAsync(replica.Entry.ModelId, stopping);
            (replica.Listing, replica.IsShared) = (listing.State, listing.CanSeed(replica.Entry));
            replica.IsPrivate = listing.IsPrivate;
        }
        (replica.Addition, replica.NeedsReload) = (++_additions, false);
        try
        {
            var hybrid = OnDiskMetainfoFactory.DescribeHybrid(replica, store.Content.Metainfos);
            var spec = replica.CreateTorrentSpec(hybrid) with
            {
                StartsIdle = startsIdle,
                HasSaveFolder = hasSaveFolder,
                PiecePriorities = replica.GetPriorities(),
                VerifiedPieces = trustedPieces ?? replica.GetVerifiedPieces(),
                AdditionId = replica.Addition,
            };
            replica.Key = !replica.IsShared ? "" : await Engine.AddAsync(spec, stopping);
        }
        catch (TorrentEngineException e)
        {
            LogRejectedByEngine(replica.Entry.Model, e.Message);
            return false;
        }
        table.Models[replica.Entry.ModelId] = replica;
        return true;
    }

    /// <summary>Closes a model's files in the engine, so that they can be modified until it is reopened.</summary>
    public async Task CloseAsync(LocalReplica replica, CancellationToken stopping)
    {
        // Removing the torrent would fail a flush that is waiting for it.
        await replica.EngineFlush.WaitAsync(_flushTimeout, stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await RemoveAsync(replica, stopping);
    }

    /// <summary>
    /// Adds a model to the torrent engine again after its files were closed. If the engine rejects it, none of its
    /// slices are advertised until it is loaded again.
    /// </summary>
    public async Task ReopenAsync(LocalReplica replica, bool[]? trustedPieces, CancellationToken stopping)
    {
        if (await AddAsync(replica, trustedPieces, stopping))
        {
            if (replica.Wanted.Count > 0) await ConnectAsync(replica, stopping);
            return;
        }
        table.Models.TryRemove(replica.Entry.ModelId, out _);
        holdings.PublishLost(replica.Entry.ModelId, replica.Held.Slices);
        FailFetches(replica);
    }

    /// <summary>
    /// Re-adds a model to the torrent engine with only its intact pieces, after pieces were found corrupt or were
    /// recovered.
    /// </summary>
    public async Task ReloadAsync(LocalReplica replica, CancellationToken stopping)
    {
        await CloseAsync(replica, stopping);
        await ReopenAsync(replica, replica.GetPresentPieces(), stopping);
    }

    /// <summary>Reports the progress of a model's fetches to the planner.</summary>
    public async Task PublishProgressAsync(LocalReplica replica, CancellationToken stopping)
    {
        if (replica.Wanted.Count == 0) return;
        var status = await Engine.GetStatusAsync(replica.Key, stopping);
        holdings.PublishProgress(replica, status?.TotalDownloadedBytes ?? 0);
    }

    /// <summary>Unbans peers that were banned for a corrupt piece, if the download has since stalled.</summary>
    public async Task LiftBansAsync(LocalReplica replica, CancellationToken stopping)
    {
        if (!replica.Bans.MayHaveBans || replica.Stopped || replica.Fetching.IsEmpty || !replica.Flushing.IsEmpty
            || await Engine.GetStatusAsync(replica.Key, stopping) is not { State: TorrentState.Downloading } status)
            return;
        if (replica.Bans.ShouldLift(status.TotalDownloadedBytes, status.TotalWantedDoneBytes, clock.Now.MonotonicMs))
            await ReloadAsync(replica, stopping);
    }

    /// <summary>Restarts a torrent after a file error, forgetting the pieces of unfinished slices.</summary>
    public async Task RestartAsync(LocalReplica replica, CancellationToken stopping)
    {
        await CloseAsync(replica, stopping);
        // Pieces that arrived before a write failed may never have reached the files.
        foreach (var slice in replica.Flushing.Slices) holdings.FailFetch(replica, slice);
        replica.Pieces.KeepOnly(replica.Held);
        await ReopenAsync(replica, trustedPieces: null, stopping);
    }

    /// <summary>Reports a model's fetches as failed, and unloads it.</summary>
    public Task CancelAndUnloadAsync(LocalReplica replica, CancellationToken stopping)
    {
        FailFetches(replica);
        return UnloadAsync(replica, stopping);
    }

    /// <summary>Stops serving and fetching a model. Its files and records are kept.</summary>
    public async Task UnloadAsync(LocalReplica replica, CancellationToken stopping)
    {
        foreach (var slice in replica.Reserved.Keys.ToList()) holdings.EndReservation(replica, slice);
        await RemoveAsync(replica, stopping);
        replica.Origin?.Dispose();
        table.Models.TryRemove(replica.Entry.ModelId, out _);
    }

    /// <summary>Sets the engine's piece priorities so that it requests only wanted pieces.</summary>
    public Task PrioritiseAsync(LocalReplica replica, CancellationToken stopping) => replica.IsShared
        ? Engine.SetPiecePrioritiesAsync(replica.Key, replica.GetPriorities(), stopping) : Task.CompletedTask;

    /// <summary>Returns a flag for each piece that the engine has; null if the model is not in the engine.</summary>
    public Task<bool[]?> GetPiecesAsync(LocalReplica replica, CancellationToken stopping) =>
        Engine.GetPiecesAsync(replica.Key, stopping);

    /// <summary>Connects to the online nodes that store or are fetching a model, unless already connected.</summary>
    public Task ConnectAsync(LocalReplica replica, CancellationToken stopping) => replica.IsShared
        ? holders.ConnectAsync(Engine, replica.Key, replica.Entry.ModelId, replica.Wanted, stopping)
        : Task.CompletedTask;

    /// <summary>Connects to a peer that asked to be dialled for a model because it cannot reach this node.</summary>
    public Task ConnectAsync(Hash256 model, IPEndPoint peer, CancellationToken stopping) =>
        table.Models.TryGetValue(model, out var replica) && replica.IsShared
            ? Engine.ConnectPeerAsync(replica.Key, peer, stopping)
            : Task.CompletedTask;

    private async Task RemoveAsync(LocalReplica replica, CancellationToken stopping)
    {
        await v1Torrents.DropAsync(replica, stopping);
        if (replica.IsShared) await replica.WaitUnlessHungAsync(Engine.RemoveAsync(replica.Key, stopping));
        replica.RestartAtMs = null;
    }

    private void FailFetches(LocalReplica replica)
    {
        foreach (var slice in replica.Wanted.Concat(replica.Flushing.Slices)) holdings.FailFetch(replica, slice);
    }

    [LoggerMessage(2002, LogLevel.Error, "The torrent engine rejected {Model}: {Problem}")]
    private partial void LogRejectedByEngine(string model, string problem);
}
