using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Networks;

/// <summary>Changes the network's policy and the replica targets of individual models.</summary>
public sealed class NetworkRuleEditor(
    NetworkMembershipService network, SigningKeySelector keys, CatalogueService catalogue, RuleSigner rules,
    SwarmHandle swarm)
{
    /// <summary>Applies a change to the network rules and signs them. Returns the previous rules.</summary>
    /// <exception cref="CommandException">This node does not have the founder's key.</exception>
    public async Task<ReplicationPolicy> SetPolicyAsync(V1.RuleChange change, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        var before = swarm.RequireCharter().Policy;
        using var founder = keys.LoadFounder();
        await rules.ChangeAsync(founder, [change], cancellation);
        return before;
    }

    /// <summary>
    /// Signs a model's catalogue entry with a new replica target (1 to 64, or 0 for the network's default), and returns
    /// the model's previous state. <paramref name="find"/> runs on the protocol state machine's thread.
    /// </summary>
    /// <exception cref="CommandException">This node has no key with authority over the model.</exception>
    public async Task<ModelView> SetCopiesAsync(
        Func<SwarmCore, ModelView> find, int copies, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        var model = await swarm.QueryNetworkAsync(find, cancellation);
        using var key = keys.RequireForModel(model.Entry.Model);
        var entry = key.Curator is null ? model.Entry : await GetOwnEntryAsync(key.Author.Id, model, cancellation);
        if (entry.Copies != copies)
            await catalogue.UpdateAsync(key, entry.ModelId, current => current with { Copies = copies }, cancellation);
        return model;
    }

    private async Task<CatalogueEntry> GetOwnEntryAsync(
        NodeId author, ModelView model, CancellationToken cancellation)
    {
        var entries = await swarm.GetEntriesByAuthorAsync(model.Entry.ModelId, cancellation);
        if (entries.TryGetValue(author, out var own) && !model.IsFounderEntry) return own;
        throw new CommandException(
            ErrorCode.NotYours,
            model.IsFounderEntry
                ? $"the founder signed the entry for {model.Entry.Model}: ask the founder to change its number of " +
                    "copies"
                : $"another curator catalogued {model.Entry.Model}: ask that curator or the founder to change its " +
                    "number of copies");
    }
}
