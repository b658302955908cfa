using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>Reads the catalogue. Each asynchronous method sees every record that was published before it.</summary>
public static class CatalogueQueries
{
    /// <exception cref="CommandException">The node has no network, or has not received its rules.</exception>
    public static Charter RequireCharter(this SwarmHandle swarm) =>
        (swarm.Current ?? throw SwarmHandle.NoNetwork()).Charter ?? throw NetworkMembershipService.NoCharter();

    /// <summary>Lists the catalogued models; none until the network rules have arrived.</summary>
    public static async Task<IEnumerable<CatalogueEntry>> ListEntriesAsync(
        this SwarmHandle swarm, CancellationToken cancellation) =>
        (await swarm.GetViewAsync(cancellation))?.Models.Select(model => model.Entry) ?? [];

    /// <summary>Lists the entries of withdrawn models; none without a network.</summary>
    public static Task<IReadOnlyList<CatalogueEntry>> ListWithdrawnAsync(
        this SwarmHandle swarm, CancellationToken cancellation) =>
        swarm.QueryAsync(core => core?.ListWithdrawn() ?? [], cancellation);

    /// <summary>Returns the entry of each key that currently lists the model.</summary>
    /// <exception cref="CommandException">The node has no network.</exception>
    internal static Task<Dictionary<NodeId, CatalogueEntry>> GetEntriesByAuthorAsync(
        this SwarmHandle swarm, Hash256 model, CancellationToken cancellation) => swarm.QueryNetworkAsync(
        core => core.GetEntries(model).Where(e => e.Entry.Active).ToDictionary(e => e.Author, e => e.Entry),
        cancellation);

    /// <summary>Returns a key's live records, and the curators' use of their budgets at the same moment.</summary>
    /// <exception cref="CommandException">The node has no network.</exception>
    internal static Task<(IReadOnlyList<Record> Records, CuratorStorageBudgetChecker Budgets)> GetAuthoredAsync(
        this SwarmHandle swarm, NodeId author, CancellationToken cancellation) =>
        swarm.QueryNetworkAsync(core => (core.ListRecords(author), core.Curation), cancellation);

    /// <exception cref="CommandException">The node has no network.</exception>
    public static Task<IReadOnlyList<CatalogueProposal>> ListProposalsAsync(
        this SwarmHandle swarm, CancellationToken cancellation) =>
        swarm.QueryNetworkAsync(core => core.Proposals, cancellation);
}
