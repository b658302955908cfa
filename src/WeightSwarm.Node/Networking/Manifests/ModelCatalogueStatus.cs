using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>The status of a model in this node's current network.</summary>
internal enum ModelCatalogueState
{
    /// <summary>The network does not know the model, or there is no network.</summary>
    Local,
    Catalogued,
    /// <summary>This node has asked for the model to be added to the catalogue.</summary>
    Proposed,
    WithdrawnByCurator,
    WithdrawnByFounder,
}

/// <summary>
/// A model's status in the network's catalogue. <c>Entry</c> is its catalogue entry, or null if the network does not
/// know the model. <c>IsPrivate</c> says whether the network's torrents are private.
/// </summary>
internal readonly record struct ModelCatalogueStatus(ModelCatalogueState State, CatalogueEntry? Entry, bool IsPrivate)
{
    /// <summary>
    /// Whether nodes seed the model. Only a withdrawal by the founder stops the seeding, so that a curator alone cannot
    /// make a model unavailable.
    /// </summary>
    public bool IsSeeded => State is not (ModelCatalogueState.Local or ModelCatalogueState.WithdrawnByFounder);

    public bool IsWithdrawn =>
        State is ModelCatalogueState.WithdrawnByCurator or ModelCatalogueState.WithdrawnByFounder;

    /// <summary>Returns a model's catalogue status. Must run on the protocol state machine's thread.</summary>
    public static ModelCatalogueStatus Find(SwarmCore? core, Hash256 model)
    {
        if (core?.View is not { } view) return default;
        var isPrivate = view.Policy.IsPrivate;
        if (view.Find(model) is { } found)
            return new ModelCatalogueStatus(ModelCatalogueState.Catalogued, found.Entry, isPrivate);
        // A withdrawal comes first, because the record of a proposal outlives its acceptance.
        if (core.FindWithdrawal(model) is var (entry, byFounder))
            return new ModelCatalogueStatus(
                byFounder ? ModelCatalogueState.WithdrawnByFounder : ModelCatalogueState.WithdrawnByCurator, entry,
                isPrivate);
        return core.FindRecord(RecordKey.Create(core.Self, RecordKind.Proposal, model.ToArray())) is { } proposal
            ? new ModelCatalogueStatus(
                ModelCatalogueState.Proposed, RecordBodyCodec.MapProposal(proposal).Entry, isPrivate)
            : default;
    }

    /// <summary>
    /// Whether this node may seed and advertise its replicas of the model: <see cref="IsSeeded"/> is true, and the
    /// locally stored entry has the same slice boundaries as the network's.
    /// </summary>
    public bool CanSeed(CatalogueEntry local) => IsSeeded && LocalCatalogueEntryStore.HaveSameSlices(Entry!, local);
}

/// <summary>Looks up models' catalogue status, from any thread but the protocol state machine's.</summary>
internal sealed class ModelCatalogueStatusLookup(
    SwarmHandle swarm, Func<SwarmCore?, Hash256, ModelCatalogueStatus> find)
{
    public async Task<ModelCatalogueStatus> FindAsync(Hash256 model, CancellationToken cancellation) =>
        (await FindAsync([model], cancellation))[0].Listing;

    public Task<(Hash256 Model, ModelCatalogueStatus Listing)[]> FindAsync(
        IReadOnlyCollection<Hash256> models, CancellationToken cancellation) =>
        swarm.QueryAsync(core => models.Select(model => (model, find(core, model))).ToArray(), cancellation);
}
