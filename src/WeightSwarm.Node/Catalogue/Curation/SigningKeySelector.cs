using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>A key with which this node may write to the catalogue.</summary>
/// <param name="Author">Signs records with the key.</param>
/// <param name="Curator">The key's permissions; null for the founder's key, which is unrestricted.</param>
public sealed record CatalogueSigningKey(RecordSigner Author, Curator? Curator) : IDisposable
{
    internal NodeKey? Founder { get; init; }

    /// <summary>The step for <see cref="RecordSigner.CreatePermanent"/>; null to number records by the clock.</summary>
    internal uint? Step { get; init; }

    /// <summary>Erases the founder's key from memory, if loaded. The daemon disposes the node's own key.</summary>
    public void Dispose() => Founder?.Dispose();
}

/// <summary>
/// Selects the key that signs catalogue changes: the network founder's key if this node has it, otherwise the node's
/// own key if the network's rules allow that key to add models.
/// </summary>
public sealed class SigningKeySelector(
    NetworkMembershipService network, NodeKey own, StateFolder state, NodeStore store, SwarmHandle swarm,
    Clock clock)
{
    /// <summary>The last resort for a network without its founder's key, and what it costs.</summary>
    internal const string SuccessorAdvice =
        "Only if that key is lost, agree with the other nodes' owners to move to a successor network. Its models " +
        "have only this node's copies until each of them has joined it with a new invite: " +
        "`weightswarm network create NAME --from-current`";

    /// <summary>Returns the key that may sign the named model's catalogue entry; null if this node has none.</summary>
    public CatalogueSigningKey? FindForModel(string model)
    {
        if (network.Network is null) return null;
        if (network.IsFounder) return LoadFounder();
        var charter = swarm.Charter;
        return charter is not null && charter.IsCurator(own.Id, model, clock.Now.UnixMs)
            ? AsCurator(charter.FindCurator(own.Id)!) : null;
    }

    /// <summary>Whether this node may only propose the named model.</summary>
    public bool MustPropose(string model)
    {
        using var key = FindForModel(model);
        return key is null;
    }

    /// <exception cref="CommandException">This node has no key that may sign the model's catalogue entry.</exception>
    internal CatalogueSigningKey RequireForModel(string model) => FindForModel(model) ?? throw CreateRefusal(
        ErrorCode.NoCurator,
        $"this node is not authorised to catalogue {model}; `weightswarm network curator list` shows who can");

    /// <summary>Creates the error for a missing key. If an imported one is waiting, it says that instead.</summary>
    public CommandException CreateRefusal(ErrorCode code, string message) => new(
        code,
        network.HasWaitingKey
            ? "this node does not use the imported founder's key until it has caught up: try again a few minutes " +
                "after `weightswarm status` shows another node online"
            : message);

    /// <summary>Returns this node's own key, with its permissions to add models.</summary>
    internal CatalogueSigningKey AsCurator(Curator curator) => new(CreateOwnSigner(), curator);

    /// <exception cref="CommandException">The node has no network.</exception>
    internal RecordSigner CreateOwnSigner() =>
        new(own, network.Network ?? throw SwarmHandle.NoNetwork(), store.Sequence);

    /// <summary>Derives the key that signs a published site: from the founder's key if this node has it.</summary>
    public NodeKey DeriveSiteKey(NetworkId id)
    {
        using var founder = network.IsFounder ? NodeKey.Load(state.GetFounderKeyPath(id)) : null;
        if (founder is null && (store.Values.SiteNetworks.Get() ?? []) is var earlier && !earlier.Contains(id))
            store.Values.SiteNetworks.Save(earlier.Add(id));
        return (founder ?? own).DeriveSiteKey(id);
    }

    /// <summary>Finds a key with which this node signed sites in any network; null if none matches.</summary>
    public NodeKey? FindSiteKey(Func<NodeKey, bool> matches)
    {
        var keys = (store.Values.SiteNetworks.Get() ?? []).Select(own.DeriveSiteKey)
            .Concat(state.ListFounderKeys().Select(DeriveFromFounder));
        foreach (var key in keys)
        {
            if (matches(key)) return key;
            key.Dispose();
        }
        return null;

        static NodeKey DeriveFromFounder(string path)
        {
            using var founder = NodeKey.Load(path);
            return founder.DeriveSiteKey(new NetworkId(founder.Id.Hash));
        }
    }

    /// <summary>Loads the founder's key. Throws <see cref="CommandException"/> if this node does not have it.</summary>
    public CatalogueSigningKey LoadFounder()
    {
        if (network.Network is not { } id) throw SwarmHandle.NoNetwork();
        if (!network.IsFounder) throw CreateRefusal(
            ErrorCode.NoFounder,
            "only the network's founder can change its rules and curators, and this node does not hold the founder's " +
            "key: ask the founder, or import it with `weightswarm keys restore FILE`. " + SuccessorAdvice);
        var founder = NodeKey.Load(state.GetFounderKeyPath(id));
        return new(new RecordSigner(founder, id, store.Sequence), Curator: null) { Founder = founder };
    }
}
