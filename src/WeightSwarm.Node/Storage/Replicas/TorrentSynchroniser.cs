using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Derives a model's work in the torrent engine and on disk from the states of its slices.</summary>
internal sealed partial class TorrentSynchroniser(
    ModelTorrentManager torrents, TorrentDownloadController downloads, LeftoverPieceScanner leftovers,
    SliceFlusher flusher, ILogger<TorrentSynchroniser> log)
{
    /// <summary>Starts what is due and not yet running. After a failure, the next poll tries again.</summary>
    public async Task SyncAsync(LocalReplica replica, CancellationToken stopping)
    {
        try
        {
            if (replica.NeedsReload || replica.NeedsRestart) await torrents.ReloadAsync(replica, stopping);
            if (!replica.IsLoaded) return;
            if (replica.IsShared) await downloads.PrioritiseAsync(replica, stopping);
            leftovers.ScanPending(replica, stopping);
            flusher.FlushComplete(replica, stopping);
            if (replica.IsShared && !replica.Fetching.IsEmpty) await downloads.ConnectAsync(replica, stopping);
        }
        catch (Exception e) when (e is TorrentEngineException or IOException and not NodeStoreException
            or UnauthorizedAccessException)
        {
            LogFailed(replica.Entry.Model, e.Message);
            replica.NeedsReload = true;
        }
    }

    /// <summary>Does the periodic work of a model that is not <see cref="LocalReplica.IsSettled"/>.</summary>
    public async Task PollAsync(LocalReplica replica, CancellationToken stopping)
    {
        await torrents.UpdateV1Async(replica, stopping);
        await downloads.PollAsync(replica, stopping);
        // Connections must be renewed even if nothing has changed.
        if (replica.IsBusy || replica.NeedsReload) replica.MarkDirty();
    }

    [LoggerMessage(2003, LogLevel.Error, "{Model}: cannot update its torrent; will retry: {Problem}")]
    private partial void LogFailed(string model, string problem);
}
