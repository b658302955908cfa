using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>The status of a model in this node's current network.</summary>
internal enum ModelListingState
{
    /// <summary>The network does not know the model, or there is no network.</summary>
    Local,
    Catalogued,
    /// <summary>This node has proposed the model.</summary>
    Proposed,
    WithdrawnByCurator,
    WithdrawnByFounder,
}

/// <summary>A model's status in the network, its entry (null if local) and whether torrents are private.</summary>
internal readonly record struct ModelListing(ModelListingState State, Entry? Entry, bool IsPrivate)
{
    /// <summary>
    /// Whether nodes seed the model. They still do after a curator (a key allowed to add models) withdraws it, because
    /// that key alone must not be able to make a model unavailable.
    /// </summary>
    public bool IsSeeded => State is not (ModelListingState.Local or ModelListingState.WithdrawnByFounder);

    public bool IsWithdrawn => State is ModelListingState.WithdrawnByCurator or ModelListingState.WithdrawnByFounder;

    /// <summary>Returns a model's status in the network. Must be called on the swarm core's thread.</summary>
    public static ModelListing Find(SwarmCore? core, Hash256 model)
    {
        if (core?.View is not { } view) return default;
        var isPrivate = view.Policy.IsPrivate;
        if (view.Find(model) is { } found)
            return new ModelListing(ModelListingState.Catalogued, found.Entry, isPrivate);
        // A withdrawal comes first, because the record of a proposal outlives its acceptance.
        if (core.FindWithdrawal(model) is var (entry, byFounder))
            return new ModelListing(
                byFounder ? ModelListingState.WithdrawnByFounder
                    : ModelListingState.WithdrawnByCurator, entry, isPrivate);
        return core.FindRecord(RecordKey.Create(core.Self, RecordKind.Proposal, model.ToArray())) is { } proposal
            ? new ModelListing(ModelListingState.Proposed, RecordBodies.MapProposal(proposal).Entry, isPrivate)
            : default;
    }

    /// <summary>
    /// Whether the local replica may be seeded and announced. The network must seed the model, and must slice it in the
    /// same way as the local catalogue entry, <paramref name="local"/>.
    /// </summary>
    public bool Shares(Entry local) => IsSeeded && LocalCatalogueEntryStore.HaveSameSlices(Entry!, local);
}

/// <summary>Looks up the status of models in the network, from any thread except the swarm core's.</summary>
internal sealed class ModelListingLookup(SwarmInbox inbox, Func<SwarmCore?, Hash256, ModelListing> find)
{
    public Task<ModelListing> FindAsync(Hash256 model, CancellationToken cancellation) =>
        inbox.QueryAsync(core => find(core, model), cancellation);

    public Task<(Hash256 Model, ModelListing Listing)[]> FindAsync(
        IReadOnlyCollection<Hash256> models, CancellationToken cancellation) =>
        inbox.QueryAsync(core => models.Select(model => (model, find(core, model))).ToArray(), cancellation);
}
