using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// Adds models to the torrent engine and removes them, telling it which pieces are verified. The engine keeps a loaded
/// model's files open, so they may be modified only between <see cref="CloseAsync"/> and <see cref="ReopenAsync"/>.
/// </summary>
internal sealed partial class ModelTorrentManager(
    TorrentEngineHost host, NodeStore store, ReplicaTable table, ReplicaReporter reporter,
    ListingLookup listings, DonationLedger ledger, ILogger<ModelTorrentManager> log)
{
    private static readonly TimeSpan _flushTimeout = TimeSpan.FromSeconds(5);

    private long _additions;

    private ITorrentEngine Engine => host.Engine;

    /// <summary>Loads a new replica and, if the model is shared, adds it to the torrent engine.</summary>
    /// <exception cref="TorrentEngineException">The engine rejected the model.</exception>
    public async Task LoadAsync(LocalReplica replica, CancellationToken stopping)
    {
        // A new model is loaded at once, which shows that the engine accepts it. After a change, or if files are
        // missing, the engine checks the folder.
        var startsIdle = !replica.Content.Metainfo.HasHashes
            && await Task.Run(() => OnDiskMetainfoFactory.HasAllFiles(replica), stopping);
        var listing = await listings.FindAsync(replica.Entry.ModelId, stopping);
        (replica.Listing, replica.IsShared) = (listing.State, listing.CanSeed(replica.Entry));
        replica.IsPrivate = listing.IsPrivate;
        if (!await TryAddAsync(replica, startsIdle, stopping))
            throw new TorrentEngineException(
                $"{replica.Entry.Model} cannot be served from {replica.Folders[0].Key.Folder}; see the log");
    }

    /// <summary>
    /// Closes a model's files in the engine, so that they can be modified. First waits until the network has been told
    /// of every slice that is no longer held or in the trash, so no data is erased before it is withdrawn.
    /// </summary>
    public async Task CloseAsync(LocalReplica replica, CancellationToken stopping)
    {
        await reporter.CommitHoldingAsync(replica.Entry.ModelId, stopping);
        // Removing the torrent would fail a flush that is waiting for it.
        await replica.EngineFlush.WaitAsync(_flushTimeout, stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await RemoveAsync(replica, stopping);
    }

    /// <summary>
    /// Adds a model to the torrent engine again after its files were closed. If the engine rejects it, none of its
    /// slices are advertised until it is loaded again.
    /// </summary>
    public async Task ReopenAsync(LocalReplica replica, CancellationToken stopping)
    {
        if (!await TryAddAsync(replica, startsIdle: false, stopping)) table.Remove(replica);
    }

    /// <summary>As <see cref="ReopenAsync"/>, for files that were only read, so the engine need not load it.</summary>
    public async Task ReopenUnchangedAsync(LocalReplica replica, CancellationToken stopping)
    {
        var startsIdle = replica.Wanted.Count == 0
            && await Task.Run(() => OnDiskMetainfoFactory.HasAllFiles(replica), stopping);
        if (!await TryAddAsync(replica, startsIdle, stopping)) table.Remove(replica);
    }

    /// <summary>
    /// Re-adds a model to the torrent engine with its current folders and intact pieces. A restart after a file error
    /// forgets the pieces of unfinished slices.
    /// </summary>
    public Task ReloadAsync(LocalReplica replica, CancellationToken stopping) =>
        ReloadAsync(replica, whileClosed: () => Task.CompletedTask, stopping);

    /// <summary>Re-adds a model to the torrent engine, and lets its files be replaced in between.</summary>
    public async Task ReloadAsync(LocalReplica replica, Func<Task> whileClosed, CancellationToken stopping)
    {
        var isRestart = replica.NeedsRestart;
        await CloseAsync(replica, stopping);
        await whileClosed();
        if (isRestart)
        {
            // Pieces that arrived before a write failed may never have reached the files.
            foreach (var slice in replica.Flushing.Slices) replica.SetState(slice, SliceState.Missing);
            replica.Pieces.KeepOnly(replica.Held);
        }
        await ReopenAsync(replica, stopping);
    }

    /// <summary>Stops serving and fetching a model, if it is loaded. Its files and records are kept.</summary>
    public async Task UnloadAsync(Hash256 model, CancellationToken stopping)
    {
        if (!table.Models.TryGetValue(model, out var replica)) return;
        await RemoveAsync(replica, stopping);
        table.Remove(replica);
    }

    /// <summary>Returns a flag for each piece that the engine has; null if the model is not in the engine.</summary>
    public Task<bool[]?> GetPiecesAsync(LocalReplica replica, CancellationToken stopping) =>
        Engine.GetPiecesAsync(replica.Key, stopping);

    /// <summary>
    /// Serves a model read-only under its v1-only info-hash, for clients that cannot read hybrid torrents.
    /// That torrent never fetches, and is recreated when the held slices have changed.
    /// </summary>
    public async Task UpdateV1Async(LocalReplica replica, CancellationToken stopping)
    {
        // While slices keep arriving, wait and recreate it once at the end.
        var isGrowing = replica.IsBusy && replica.Held.Count > replica.V1Held.Count;
        if (replica.V1Held.Equals(replica.Held) || isGrowing) return;
        await RemoveV1Async(replica, stopping);
        if (replica.Held.IsEmpty || !replica.Content.Metainfo.IsHybrid) return;
        replica.V1Held = replica.Held;
        try
        {
            var spec = replica.CreateTorrentSpec(OnDiskMetainfoFactory.DescribeVersion1(replica)) with
            {
                StartsIdle = true,
                HasSaveFolder = true,
                PiecePriorities = new byte[replica.Entry.Pieces],
                VerifiedPieces = replica.GetVerifiedPieces(),
                ReadOnly = true,
            };
            replica.V1Key = await Engine.AddAsync(spec, stopping);
        }
        catch (TorrentEngineException e)
        {
            LogNoV1Torrent(replica.Entry.Model, e.Message);
        }
    }

    private async Task RemoveV1Async(LocalReplica replica, CancellationToken stopping)
    {
        var key = replica.V1Key;
        (replica.V1Key, replica.V1Held) = (null, SliceSet.Empty);
        if (key is not null) await replica.WaitUnlessHungAsync(Engine.RemoveAsync(key, stopping));
    }

    private async Task<bool> TryAddAsync(LocalReplica replica, bool startsIdle, CancellationToken stopping)
    {
        replica.Origin?.Dispose();
        // A model on a hung disk is added all the same. It is then unloaded, and reported as away instead of lost.
        var first = replica.Folders[0];
        foreach (var folder in replica.Folders.Where(folder => folder.IsWritable)) CreateIfMissing(folder);
        if (replica.IsPrivate)
            foreach (var folder in replica.Folders) CloseToOthers(folder);
        var hasSaveFolder = first is { Donation: not null, IsWritable: true }
            || first.Disk.RunOr(true, () => DiskFiles.FolderExists(first.SaveFolder));
        replica.Content = replica.Content.Detach(store.Content);
        (replica.Addition, replica.NeedsReload) = (++_additions, false);
        try
        {
            var hybrid = OnDiskMetainfoFactory.DescribeHybrid(replica, store.Content.Metainfos);
            var spec = replica.CreateTorrentSpec(hybrid) with
            {
                StartsIdle = startsIdle,
                HasSaveFolder = hasSaveFolder,
                PiecePriorities = replica.GetPriorities(),
                VerifiedPieces = replica.GetPresentPieces(),
                AdditionId = replica.Addition,
            };
            replica.Key = !replica.IsShared ? "" : await Engine.AddAsync(spec, stopping);
        }
        catch (TorrentEngineException e)
        {
            LogRejectedByEngine(replica.Entry.Model, e.Message);
            return false;
        }
        replica.OnPrioritised();
        table.Add(replica);
        return true;
    }

    // The service's umask does this too, but a container's or a user's usually does not.
    private void CloseToOthers(ReplicaFolder folder)
    {
        if (folder.Donation is not { } id || ledger.GetStatus(id) is not { } status || !folder.Matches(status)) return;
        try
        {
            foreach (var path in DonationStructure.ListDataFolders(status.Donation.Path))
                folder.Disk.Run(() => DiskFiles.CloseToOthers(path));
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // The model is loaded again when its disk is back.
        }
    }

    /// <summary>Recreates a deleted model folder, but not on a disk that has taken the donated one's place.</summary>
    private void CreateIfMissing(ReplicaFolder folder)
    {
        if (folder.Donation is not { } donation
            || folder.Disk.RunOr(true, () => DiskFiles.FolderExists(folder.SaveFolder))
            || !folder.Matches(ledger.GetStatus(donation))) return;
        try
        {
            folder.Disk.Run(() => DiskFiles.CreateFolder(folder.SaveFolder));
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // The engine reports the missing folder when it first reads or writes there.
        }
    }

    private async Task RemoveAsync(LocalReplica replica, CancellationToken stopping)
    {
        await RemoveV1Async(replica, stopping);
        if (replica.IsShared) await replica.WaitUnlessHungAsync(Engine.RemoveAsync(replica.Key, stopping));
        (replica.RestartAtMs, replica.NeedsRestart) = (null, false);
    }

    [LoggerMessage(2002, LogLevel.Error, "The torrent engine rejected {Model}: {Problem}")]
    private partial void LogRejectedByEngine(string model, string problem);

    [LoggerMessage(2041, LogLevel.Warning, "{Model} is not served to BitTorrent v1-only clients: {Problem}")]
    private partial void LogNoV1Torrent(string model, string problem);
}
