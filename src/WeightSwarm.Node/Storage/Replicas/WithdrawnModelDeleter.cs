using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Deletes the models that the founder has withdrawn, if the owner has opted in. Spares those that the owner has
/// pinned, is offering again, or has in a folder of their own.
/// </summary>
internal sealed class WithdrawnModelDeleter(
    LiveSettings settings, SwarmHandle swarm, NodeStore store, ReplicaWorkQueue queue,
    StopSharingModelOperation unsharing, Clock clock) : PeriodicLoop(clock)
{
    private List<Hash256> _previous = [];

    protected override long IntervalMs => swarm.PollTimings.ReconcileMs;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var current = await FindDeletableAsync(store.Entries.Snapshot.Keys, stopping);
        try
        {
            // A model must be found twice, because `add` stores a withdrawn model before it lists it again.
            foreach (var model in current.Intersect(_previous))
                await queue.InvokeAsync(token => TryDeleteAsync(model, token));
        }
        catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
        {
            // A disk is faulty, which is reported elsewhere. The next round retries.
        }

        _previous = current;
    }

    private async Task<bool> TryDeleteAsync(Hash256 model, CancellationToken stopping)
    {
        // The work that was queued earlier may have changed the answer.
        if (await FindDeletableAsync([model], stopping) is []) return false;
        await unsharing.UnshareAsync(model, deleteFiles: true, stopping);
        return true;
    }

    private async Task<List<Hash256>> FindDeletableAsync(IEnumerable<Hash256> models, CancellationToken stopping)
    {
        if (!settings.Latest.Get<bool>(SettingTable.DeleteWithdrawn)) return [];
        // A node that is behind may not know yet that the founder has listed the model again.
        var withdrawn = await swarm.QueryAsync(
            core => core is not { IsCaughtUp: true } ? [] : models.Except(core.Pinned)
                .Where(model => ModelListing.Find(core, model).State == ListingState.WithdrawnByFounder).ToList(),
            stopping);
        return [.. withdrawn.Except(store.Offers.List().Select(offer => offer.Entry.ModelId))
            .Where(model => !store.Models.ListFolders(model).Any(folder => folder.InPlace))];
    }
}
