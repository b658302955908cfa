using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Loads the models that the database lists into the <see cref="ReplicaTable"/> and the torrent engine, and unloads
/// them. Never modifies model files.
/// </summary>
internal sealed partial class LocalReplicaLoader(
    NodeStore store, SwarmHandle swarm, ReplicaWorkQueue queue, ReplicaTable table, StoredSliceTracker holdings,
    ModelTorrentManager torrents, EmptyReplicaCreator opener, InPlaceModelSeeder inPlace, DonatedReplicaLoader donated,
    ILogger<LocalReplicaLoader> log)
{
    /// <summary>
    /// Starts serving a model from the location that has the most of it: one of the user's own folders, or the donated
    /// folders taken together. Ties go to the location with the fewest changed files. Returns false after an error that
    /// is worth retrying.
    /// </summary>
    public async Task<bool> LoadAsync(ValidatedModelMetadata content, CancellationToken stopping)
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

    /// <summary>Stops advertising a model, cancels its fetches and deletions, and removes its torrents.</summary>
    public async Task UnloadAsync(Hash256 model, CancellationToken stopping, bool isFault = false)
    {
        holdings.PublishDropped(model, isFault);
        donated.ForgetUnavailable(model);
        await CancelQueuedAsync(model, stopping);
        if (table.Models.TryGetValue(model, out var replica)) await torrents.CancelAndUnloadAsync(replica, stopping);
    }

    /// <summary>
    /// Cancels the fetches and slice deletions that have not started yet, for one model or, if it is null, for all.
    /// </summary>
    public async Task CancelQueuedAsync(Hash256? model, CancellationToken stopping)
    {
        await queue.DiscardRequestsAsync(swarm, model, stopping);
        foreach (var (id, slice) in opener.Cancel(model)) holdings.PublishFailed(id, slice);
    }

    [LoggerMessage(2031, LogLevel.Error, "{Model} cannot be served at the moment: {Problem}")]
    private partial void LogNotLoaded(string model, string problem);
}
