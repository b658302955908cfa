using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Deletes a model from all donated folders at the user's request, without proof of other replicas. First stops
/// advertising it and stores the request, so missing data is never advertised and the deletion resumes after a crash or
/// when a disk comes back. Files are only unlinked, so other hard links keep their data.
/// </summary>
internal sealed class DeleteModelOperation(
    NodeStore store, ReplicaTable table, IdenticalFileFinder identical, CapacityReporter capacity,
    DonatedReplicaLoader loader, ModelFolderEraser eraser)
{
    /// <summary>
    /// Deletes a model from all donated folders. Any folder that cannot be deleted now stays flagged for deletion
    /// (<see cref="ModelFolderStateKey.Delete"/>).
    /// </summary>
    public async Task DeleteAsync(Hash256 model, DeletionOrder order, CancellationToken stopping)
    {
        var linked = table.Models.TryGetValue(model, out var replica)
            ? DeduplicationCandidateFile.ListAll(replica).SelectMany(identical.FindHardLinks).ToList() : [];
        eraser.RecordAllFolders(model);
        // Before the slices go, or the planner would fetch them again.
        capacity.Report();
        await loader.UnloadAsync(model, stopping);
        store.Models.MarkForDeletion(model, order);
        if (replica is { InPlace: false })
            store.History.AddLocal(replica.Entry, replica.Held.Slices, "released", "from this node: deleted");
        // A move to another donated folder stops after its current write.
        if (replica is not null) await Task.Run(() => replica.WriteLock.EnterScope().Dispose(), stopping);
        foreach (var local in store.Models.ListFolders(model))
            await eraser.EraseAsync(local, isPostponed: false, stopping);
        store.Entries.Remove(model);
        IdenticalFileFinder.OnUnlinked(linked);
        await capacity.SettleReservationsAsync(stopping);
    }
}
