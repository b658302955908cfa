using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Observes the creation and deletion of model folders in donated folders, in order to write recovery metadata there.
/// Never throws for disk errors.
/// </summary>
internal interface IModelFolderObserver
{
    /// <summary>
    /// Called when a model's folder has been created, before any slice in it is fetched or advertised.
    /// </summary>
    Task OnCreatedAsync(ModelContent content, Guid donation, string saveFolder, CancellationToken stopping);

    /// <summary>
    /// Called after a model has been removed from the <see cref="ReplicaTable"/> and before its folder is deleted.
    /// Completes when the observer has stopped writing there.
    /// </summary>
    Task OnDeletingAsync(Guid donation, CancellationToken stopping);
}
