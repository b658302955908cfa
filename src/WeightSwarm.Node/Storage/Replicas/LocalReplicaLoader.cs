using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Loads the local replicas that the database lists, and unloads them. No model files are modified.</summary>
internal sealed partial class LocalReplicaLoader(
    NodeStore store, SwarmInbox inbox, ReplicaWorkQueue queue, ReplicaTable table, StoredSliceTracker holdings,
    ModelTorrentManager torrents, NewReplicaPreparer opener, InPlaceFileServer inPlace, DonatedVolumeMonitor volumes,
    ILogger<LocalReplicaLoader> log)
{
    /// <summary>
    /// Loads a model's most complete usable folder; among the owner's folders, the least changed. Returns false after
    /// an error that is worth retrying.
    /// </summary>
    public async Task<bool> LoadAsync(ModelContent content, CancellationToken stopping)
    {
        var failed = false;
        foreach (var local in store.Models.ListFolders(content.Entry.ModelId).OrderByDescending(m => m.Verified.Count)
            .ThenBy(m => InPlaceSeedingFolder.FindChanges(m.Key.Folder, m.Files).Length))
        {
            try
            {
                await (local.InPlace
                    ? inPlace.ResumeAsync(content, local, stopping) : volumes.ResumeAsync(content, local, stopping));
            }
            catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
            {
                LogNotLoaded(content.Entry.Model, e.Message);
                failed = true;
            }
        }
        return !failed;
    }

    /// <summary>Stops advertising a model, cancels its fetches and deletions, and removes its torrents.</summary>
    public async Task UnloadAsync(Hash256 model, CancellationToken stopping)
    {
        holdings.PublishDropped(model);
        await CancelQueuedAsync(model, stopping);
        if (table.Models.TryGetValue(model, out var replica)) await torrents.CancelAndUnloadAsync(replica, stopping);
    }

    /// <summary>Cancels a model's (null: all models') fetches and slice deletions that have not started.</summary>
    public async Task CancelQueuedAsync(Hash256? model, CancellationToken stopping)
    {
        // After this round trip, every request that the core based on earlier reports is in the queue.
        await inbox.QueryAsync(_ => true, stopping);
        queue.DiscardQueued(model);
        foreach (var (id, slice) in opener.Cancel(model)) holdings.PublishFailed(id, slice);
    }

    [LoggerMessage(2031, LogLevel.Error, "{Model} is not served for now: {Problem}")]
    private partial void LogNotLoaded(string model, string problem);
}
