using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Lets another component keep files in the folders of donated models. Never throws for disk errors.</summary>
internal interface IModelFolderObserver
{
    /// <summary>Called once a model's folder exists, before slices in it are reserved or announced.</summary>
    Task OnCreatedAsync(ValidatedModelMetadata content, Guid donation, string saveFolder, CancellationToken stopping);

    /// <summary>
    /// Called after a model has been removed from the <see cref="ReplicaTable"/> and before its folder is deleted.
    /// Completes when the observer has stopped writing there.
    /// </summary>
    Task OnDeletingAsync(Guid donation, CancellationToken stopping);
}
