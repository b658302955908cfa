using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>The status of a model in this node's current network.</summary>
public enum ListingState
{
    /// <summary>The network does not know the model, or there is no network.</summary>
    Local,
    /// <summary>The network preserves the model.</summary>
    Catalogued,
    /// <summary>This node has asked for the model to be added to the catalogue.</summary>
    Proposed,
    /// <summary>A curator has withdrawn it, and it is still seeded.</summary>
    WithdrawnByCurator,
    /// <summary>The founder has withdrawn it, and it is no longer seeded.</summary>
    WithdrawnByFounder,
}

/// <summary>
/// A model's status in the network's catalogue. <c>Entry</c> is its catalogue entry, or null if the network does not
/// know the model. <c>IsPrivate</c> says whether the network's torrents are private.
/// </summary>
public readonly record struct ModelListing(ListingState State, CatalogueEntry? Entry, bool IsPrivate)
{
    /// <summary>
    /// Whether nodes seed the model. Only a withdrawal by the founder stops the seeding, so that a curator alone cannot
    /// make a model unavailable.
    /// </summary>
    public bool IsSeeded => State is not (ListingState.Local or ListingState.WithdrawnByFounder);

    /// <summary>Whether a curator or the founder has withdrawn the model.</summary>
    public bool IsWithdrawn =>
        State is ListingState.WithdrawnByCurator or ListingState.WithdrawnByFounder;

    /// <summary>Returns a model's catalogue status. Must run on the protocol state machine's thread.</summary>
    public static ModelListing Find(SwarmCore? core, Hash256 model)
    {
        if (core?.View is not { } view) return default;
        var isPrivate = view.Policy.IsPrivate;
        if (view.Find(model) is { } found)
            return new ModelListing(ListingState.Catalogued, found.Entry, isPrivate);
        // A withdrawal comes first, because the record of a proposal outlives its acceptance.
        if (core.FindWithdrawal(model) is var (entry, byFounder))
            return new ModelListing(
                byFounder ? ListingState.WithdrawnByFounder : ListingState.WithdrawnByCurator, entry,
                isPrivate);
        return core.FindRecord(RecordKey.Create(core.Self, RecordKind.Proposal, model.ToArray())) is { } proposal
            ? new ModelListing(
                ListingState.Proposed, RecordBodyCodec.MapProposal(proposal).Entry, isPrivate)
            : default;
    }

    /// <summary>Whether the model is catalogued, but without some commits of a local entry.</summary>
    public bool LacksCommitsOf(CatalogueEntry local) =>
        State == ListingState.Catalogued && !local.ListUncatalogued(Entry!).IsEmpty;

    /// <summary>
    /// Whether this node may seed and advertise its replicas of the model: <see cref="IsSeeded"/> is true, and the
    /// locally stored entry has the same slice boundaries as the network's.
    /// </summary>
    internal bool CanSeed(CatalogueEntry local) => IsSeeded && LocalCatalogueEntryStore.HaveSameSlices(Entry!, local);
}

/// <summary>Looks up models' catalogue status, from any thread but the protocol state machine's.</summary>
public sealed class ListingLookup(
    SwarmHandle swarm, Func<SwarmCore?, Hash256, ModelListing> find)
{
    /// <summary>Asks the core for a model's place in the catalogue.</summary>
    public async Task<ModelListing> FindAsync(Hash256 model, CancellationToken cancellation) =>
        (await FindAsync([model], cancellation))[0].Listing;

    /// <summary>Asks the core for several models at once, and keeps their order.</summary>
    public Task<(Hash256 Model, ModelListing Listing)[]> FindAsync(
        IReadOnlyCollection<Hash256> models, CancellationToken cancellation) =>
        swarm.QueryAsync(core => models.Select(model => (model, find(core, model))).ToArray(), cancellation);
}
