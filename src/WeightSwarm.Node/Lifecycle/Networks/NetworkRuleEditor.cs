using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Lifecycle.Networks;

/// <summary>Changes the network's policy and the replica targets of individual models.</summary>
internal sealed class NetworkRuleEditor(
    NetworkMembershipService network, SigningKeySelector keys, CatalogueService catalogue, SwarmHandle swarm)
{
    /// <summary>Applies a change to the network rules and signs them. Returns the previous rules.</summary>
    /// <exception cref="CommandException">This node does not have the founder's key.</exception>
    public async Task<ReplicationPolicy> SetPolicyAsync(
        Func<ReplicationPolicy, ReplicationPolicy> change, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        var before = await swarm.QueryNetworkAsync(
            core => core.Charter?.Policy ?? throw NetworkMembershipService.NoCharter(), cancellation);
        using var founder = keys.LoadFounder();
        var after = change(before);
        if (after != before)
            await catalogue.ChangeCharterAsync(founder, charter => charter with { Policy = after }, cancellation);
        return before;
    }

    /// <summary>
    /// Signs a model's catalogue entry with a new replica target (1 to 64, or 0 for the network's default), and returns
    /// the model's previous state. <paramref name="find"/> runs on the protocol state machine's thread.
    /// </summary>
    /// <exception cref="CommandException">This node has no key with authority over the model.</exception>
    public async Task<ModelReplicationSnapshot> SetCopiesAsync(
        Func<SwarmCore, ModelReplicationSnapshot> find, int copies, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        var model = await swarm.QueryNetworkAsync(find, cancellation);
        var name = model.Entry.Model;
        using var key = await keys.FindForModelAsync(name, cancellation)
            ?? throw CatalogueService.CreateNoCuratorError(name);
        var entry = key.Curator is null
            ? model.Entry : await swarm.QueryNetworkAsync(core => GetOwnEntry(core, model), cancellation);
        if (entry.Copies != copies) await catalogue.WriteAsync(key, entry with { Copies = copies }, cancellation);
        return model;
    }

    private static CatalogueEntry GetOwnEntry(SwarmCore core, ModelReplicationSnapshot model)
    {
        var own = core.GetEntries(model.Entry.ModelId).FirstOrDefault(e => e.Author == core.Self && e.Entry.Active);
        if (own is not null && !model.IsFounderEntry) return own.Entry;
        throw new CommandException(
            CommandExitCode.Refused, "not-yours",
            model.IsFounderEntry
                ? $"the founder signed the entry for {model.Entry.Model}: ask the founder to change its number of " +
                    "copies"
                : $"another curator catalogued {model.Entry.Model}: ask that curator or the founder to change its " +
                    "number of copies");
    }
}
