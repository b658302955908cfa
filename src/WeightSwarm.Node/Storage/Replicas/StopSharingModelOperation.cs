using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Stops sharing a model at the user's request. The user's own files are left unchanged and no longer served. Slices
/// in donated folders are deleted once peers prove that they have replicas, or at once if the user requests deletion.
/// </summary>
internal sealed class StopSharingModelOperation(
    NodeStore store, ReplicaTable table, ReplicaWarnings warnings, SliceFetcher fetcher, InPlaceModelSeeder inPlace,
    DonatedFolderCleaner eraser, DeleteModelOperation deletion, ReplicaReconciler reconciler)
{
    /// <summary>
    /// Stops serving the user's own files, cancels fetches and clears the model's warnings.
    /// <paramref name="deleteFiles"/> also deletes the model from donated folders now.
    /// </summary>
    public async Task UnshareAsync(Hash256 model, bool deleteFiles, CancellationToken stopping)
    {
        await inPlace.ForgetAsync(model, stopping);
        if (deleteFiles) await deletion.DeleteAsync(model, stopping);
        else await reconciler.RefreshAsync(model, stopping);
        if (table.Models.TryGetValue(model, out var replica))
        {
            await fetcher.CancelAllAsync(replica, stopping);
            await RemoveEmptyFoldersAsync(replica, stopping);
        }
        warnings.ClearModel(model);
    }

    /// <summary>Deletes the folders of unshared models that have no complete slices left.</summary>
    public async Task UpdateAsync(CancellationToken stopping)
    {
        foreach (var model in store.Unshared.List())
            if (table.Models.TryGetValue(model, out var replica))
                await RemoveEmptyFoldersAsync(replica, stopping);
    }

    /// <summary>
    /// Returns a request to remove all unshared models from a donated folder; null if there are none.
    /// </summary>
    public FreeUpSpaceRequest? GetDemand(DonatedFolderStatus status)
    {
        var unshared = store.Unshared.List();
        if (unshared.Count == 0 || status.State == DonatedFolderState.Away) return null;
        var held = table.GetHeldSlices(status.Donation.Id).Where(model => unshared.Contains(model.Key))
            .ToImmutableSortedDictionary(model => model.Key, model => model.Value);
        return held.IsEmpty ? null
            : new FreeUpSpaceRequest(
                status.Donation.Path, SliceDeletionReason.Drain, long.MaxValue, DeadlineUnixMs: null, held);
    }

    private async Task RemoveEmptyFoldersAsync(LocalReplica replica, CancellationToken stopping)
    {
        foreach (var folder in replica.Folders.Where(_ => replica.IsShared))
            await eraser.RemoveIfEmptyAsync(replica, folder, stopping);
    }
}
