using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Erasure;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Frees space for a download. A new model can wait, so it leaves the trash from which a missing copy could be
/// restored.
/// </summary>
internal sealed class ReplacedTrashCleaner(NodeStore store, SwarmHandle swarm, SliceTrashBin trash)
{
    /// <summary>Deletes replaced trash until a donated folder has the bytes free. False if it cannot.</summary>
    public async Task<bool> FreeSpaceAsync(Guid donation, long bytes, CancellationToken stopping)
    {
        if (await swarm.GetSnapshotAsync(stopping) is not { View: { } view } snapshot
            || !ErasureEvidence.KnowsPeers(snapshot, swarm.Timings)) return false;
        var pinned = store.Pins.List();
        var spare = store.Trash.List()
            .Where(item => !item.Unproven && !pinned.Contains(item.Key.Model) && IsReplaced(item, view));
        return await trash.FreeSpaceAsync(donation, bytes, stopping, [.. spare]);
    }

    /// <summary>Whether a trashed slice still has its target of copies on other nodes that are online.</summary>
    private static bool IsReplaced(TrashedSlice item, SwarmView view) =>
        view.Find(item.Key.Model) is { } model
        && view.CountOtherCopies(model, item.Slice, ReplicaAvailability.Staying) >= model.GetTarget(view.Policy);
}
