using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using OfferSelection = WeightSwarm.V1.OfferSelection;

namespace WeightSwarm.Node.Lifecycle.Networks;

/// <summary>
/// Creates, joins and leaves networks while the daemon runs. Model files are never touched. Every
/// <see cref="CommandException"/> is thrown before anything has changed.
/// </summary>
public sealed class NetworkMembershipManager(
    NetworkMembershipService network, SwarmHandle swarm, NodeStore store, StateFolder state,
    ReplicaWorkQueue replicas, IEnumerable<INetworkChangeListener> listeners, IReadOnlyReplicaTable table,
    HostNameResolver names, RuleSigner rules, NodeRandomness random, ModelContentProvider contents, Clock clock)
{
    internal bool IsFounder => network.IsFounder;

    /// <summary>Creates a network with a new key.</summary>
    /// <param name="name">The network's name.</param>
    /// <param name="fromCurrent">Leave the current network, and copy its rules and catalogue.</param>
    /// <param name="adjust">Computes the rules from the default or the copied ones.</param>
    /// <param name="cancellation">Has no effect once the change has started.</param>
    public async Task CreateAsync(
        string name, bool fromCurrent, Func<ReplicationPolicy, ReplicationPolicy> adjust,
        CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        var (policy, entries) = fromCurrent
            ? await swarm.QueryNetworkAsync(CopyNetwork, cancellation) : (ReplicationPolicy.Default, []);
        var charter = new UnsignedRecord(
            RecordKind.Charter, default, RecordBodyCodec.MapCharter(name, adjust(policy), network.Self),
            GossipRecordSet.CatalogueTtlMs);
        if (!fromCurrent && network.Network is { } current)
            throw CreateHasNetworkError(
                current,
                "add --from-current to replace it with a new network that has the same catalogue, or " +
                "run `weightswarm network leave` first");
        using var founder = random.GenerateKey();
        var (id, nowMs) = (new NetworkId(founder.Id.Hash), clock.Now.UnixMs);
        var records = UnsignedRecord.SignAll([charter, .. entries], founder, id, (ulong)nowMs, nowMs);
        founder.Save(state.GetFounderKeyPath(id));
        await SwitchAsync(new NetworkMembershipChange(id) { Records = records }, offer: null, cancellation);
        rules.Created = id;
    }

    /// <summary>
    /// Joins an invite's network, and stores the invite's addresses and those in <paramref name="at"/> (HOST:PORT or
    /// HOST). Returns whether the network changed. If the node is already a member, only the addresses are added, and
    /// <paramref name="offer"/> (the models to submit) is ignored.
    /// </summary>
    public async Task<(bool Changed, BootstrapTargets Targets)> JoinAsync(
        string text, IReadOnlyList<string> at, bool leaveCurrent, OfferSelection? offer, CancellationToken cancellation)
    {
        var invite = NetworkInvite.Parse(text, out var problem)
            ?? throw new CommandException(ErrorCode.BadInvite, problem);
        var hosts = ParseHosts(at);
        var targets = new BootstrapTargets(
            invite.Network, [.. hosts.Select(host => host.EndPoint).OfType<IPEndPoint>().Union(invite.Addresses)],
            [.. hosts.Where(host => host.EndPoint is null)]);
        using var membership = await network.LockAsync(cancellation);
        var peers = targets.Addresses.Select(address => new InviteBootstrapPeer(address, null)).ToList();
        var changed = network.Network != invite.Network;
        if (changed && !leaveCurrent && network.Network is { } current)
            throw CreateHasNetworkError(current, "add --yes to switch to the invite's network (all files are kept)");
        if (!changed) store.Membership.Join(invite.Network, default, peers);
        else await SwitchAsync(new NetworkMembershipChange(invite.Network) { Peers = peers }, offer, cancellation);
        names.Remember(invite.Network, targets.Names);
        return (changed, targets);
    }

    /// <summary>
    /// Switches a restored node to a network that it joined after its backup was made. Returns false and does nothing
    /// if the node was not restored, or its owner has chosen a network since.
    /// </summary>
    internal async Task<bool> RejoinAfterRestoreAsync(
        NetworkId later, IReadOnlyList<Record> records, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        if (!store.Membership.IsRestored) return false;
        await SwitchAsync(new NetworkMembershipChange(later) { Records = records }, offer: null, cancellation);
        return true;
    }

    /// <summary>Leaves the network. Throws <see cref="CommandException"/> if the node has none.</summary>
    public async Task LeaveAsync(CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        if (network.Network is null) throw SwarmHandle.NoNetwork();
        await SwitchAsync(new NetworkMembershipChange(Network: null), offer: null, cancellation);
    }

    private async Task SwitchAsync(
        NetworkMembershipChange change, OfferSelection? offer, CancellationToken cancellation)
    {
        // The local entries may not have the catalogue's latest commits yet.
        foreach (var entry in await swarm.ListEntriesAsync(cancellation))
            store.Entries.Attach(entry.ModelId, entry.Commits.All);
        var stored = OfferSelector.Load(store, table);
        var models = await swarm.QueryAsync(
            core => OfferSelector.ApplyDeparture(stored, core), cancellation);
        var offered = offer is null
            ? [] : (await OfferSelector.SelectNamedAsync(models, offer, contents, cancellation))
                .Union(OfferSelector.SelectAll(models, offer));
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        change = change with
        {
            KeptByOthers = snapshot is null ? null
                : [.. stored.Where(model => IsKeptByOthers(snapshot.View, model.Entry)).Select(m => m.Entry.ModelId)],
            Offers = [.. offered.Select(entry => new PendingOffer(entry, clock.Now.UnixMs))],
            Restrictions = models.Where(model => model.Restriction != OfferRestriction.None)
                .ToDictionary(model => model.Entry.ModelId, model => model.Restriction),
        };
        foreach (var listener in listeners) await listener.StopForNetworkChangeAsync();
        try
        {
            await replicas.ReplaceNetworkAsync(() => network.ReplaceAsync(change));
        }
        finally
        {
            swarm.Post(new CoreInput.StartupLoadCompleted());
        }
    }

    /// <summary>Whether online nodes that are not handing it over have every slice and commit of a model.</summary>
    private static bool IsKeptByOthers(SwarmView? view, CatalogueEntry local) =>
        view?.Find(local.ModelId) is { } model
        && view.GetSlicesWithFewerHolders(model, 1, ReplicaAvailability.Staying).IsEmpty
        && !view.ListLastCommits(model).Any() && local.ListUncatalogued(model.Entry).IsEmpty;

    private static List<HostAndPort> ParseHosts(IReadOnlyList<string> texts)
    {
        if (texts.Count > HostNameResolver.MaxNames)
            throw new CommandException(
                ErrorCode.BadAddress,
                $"--at is given {texts.Count} times; give it at most {HostNameResolver.MaxNames} times");
        return [.. texts.Select(text => HostAndPort.ParseNode(text)
            ?? throw new CommandException(
                ErrorCode.BadAddress,
                $"--at '{text}' is not a node's address: write HOST:PORT with a port from 1 to 65535, such as " +
                "nas.example.org:6890, 203.0.113.7:6890 or [2001:db8::7]:6890")).Distinct()];
    }

    private static (ReplicationPolicy Policy, IReadOnlyList<UnsignedRecord> Entries) CopyNetwork(SwarmCore core)
    {
        var view = core.View ?? throw NetworkMembershipService.NoCharter();
        // An entry's dates cannot be later than its signature, so a clock that is behind would change them.
        if (core.PeersAheadMs != 0 || core.ClockBehindStoreMs > 0)
            throw new CommandException(
                ErrorCode.ClockWrong,
                "this machine's clock differs from the other nodes', so the new catalogue would get wrong dates; "
                    + "set the clock and try again");
        return (view.Policy, CrossNetworkCatalogueCopier.Draft(core));
    }

    private CommandException CreateHasNetworkError(NetworkId current, string remedy) => new(
        ErrorCode.HasNetwork,
        $"this node already belongs to the network {current.Show(swarm.IsPrivate)}; {remedy}, or run a second " +
        "daemon with a different --state to be in both");
}
