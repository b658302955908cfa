using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Stops sharing a model at the user's request. The user's own files are left unchanged and no longer served. Slices
/// in donated folders are deleted once peers prove that they have replicas, or at once if the user requests deletion.
/// </summary>
internal sealed class UnshareOperation(
    ReplicaTable table, ReplicaWarnings warnings, InPlaceModelSeeder inPlace, DonationCleaner cleaner,
    DeleteModelOperation deletion, ReplicaReconciler reconciler, ListingLookup listings)
{
    /// <summary>
    /// Stops serving the user's own files, cancels fetches and clears the model's warnings.
    /// <paramref name="deleteFiles"/> also deletes the model from donated folders now.
    /// </summary>
    public async Task UnshareAsync(Hash256 model, bool deleteFiles, CancellationToken stopping)
    {
        var listing = await listings.FindAsync(model, stopping);
        var order = listing.IsWithdrawn ? DeletionOrder.UnshareWithdrawn : DeletionOrder.Unshare;
        await UnshareAsync(model, deleteFiles ? order : null, stopping);
    }

    /// <summary>Stops sharing a model, and deletes it from donated folders unless the order is null.</summary>
    public async Task UnshareAsync(Hash256 model, DeletionOrder? order, CancellationToken stopping)
    {
        await inPlace.ForgetAsync(model, stopping);
        if (order is not null) await deletion.DeleteAsync(model, order.Value, stopping);
        else await reconciler.RefreshAsync(model, stopping);
        if (table.Models.TryGetValue(model, out var replica))
            foreach (var slice in replica.Wanted)
                replica.CancelFetch(slice);
        await cleaner.RemoveEmptyFoldersAsync(model, stopping);
        warnings.ClearModel(model);
    }
}
