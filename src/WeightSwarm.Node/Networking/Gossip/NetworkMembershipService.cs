using System.Security.Cryptography;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Manages this node's network membership; the node has none until it creates or joins a network. Starts the protocol
/// state machine on creating or joining, and at every later daemon start. This service starts after the servers,
/// because it needs their ports.
/// </summary>
internal sealed class NetworkMembershipService(
    StateFolder state, NodeKey key, NodeStore store, Clock clock, SwarmHandle swarm,
    AdvertisedEndpoints endpoints, GossipStreamTable sessions, GossipAdmissionControl gate, RelayPolicy relay)
    : IHostedService, IDisposable
{
    private readonly SemaphoreSlim _membershipLock = new(1, 1);
    private readonly long _startedMs = clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The network this node has created or joined; null if none.</summary>
    public NetworkId? Network => store.Membership.Get()?.Network;

    /// <summary>Whether this node holds the founder's key of its network.</summary>
    public bool IsFounder => Network is { } network && File.Exists(state.GetFounderKeyPath(network));

    public Task StartAsync(CancellationToken cancellationToken)
    {
        endpoints.Changed += RefreshDescription;
        return ResumeAsync();
    }

    private async Task ResumeAsync()
    {
        if (store.Membership.Get() is { } membership) await StartCoreAsync(membership.Network, membership.InvitePeers);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _membershipLock.Dispose();

    /// <summary>
    /// Keeps the node in its current network until the result is disposed of, so that nothing meant for one network is
    /// published in the next. Exclusive, and not re-entrant.
    /// </summary>
    public async Task<IDisposable> LockAsync(CancellationToken cancellation)
    {
        await _membershipLock.WaitAsync(cancellation);
        return new LockReleaser(_membershipLock);
    }

    /// <summary>
    /// Switches networks: announces this node's departure, stores the change and starts a protocol state machine for
    /// the new network. If the change cannot be stored, or the daemon is killed first, the node resumes its old
    /// network. The caller holds <see cref="LockAsync"/>.
    /// </summary>
    internal async Task ReplaceAsync(NetworkMembershipChange change)
    {
        await swarm.StopCoreAsync(core => UnsignedRecord.SignAll(
            LeaveNetworkPlanner.DraftRetractions(core), key, core.Network,
            store.Sequence.Next(core.ClockSuspectReason is null ? clock.Now.UnixMs : 0), clock.Now.UnixMs));
        try
        {
            await sessions.CloseAllAsync("this node is leaving the network", clock.Time);
            store.Membership.Replace(change);
            gate.ClearBans();
        }
        finally
        {
            await ResumeAsync();
        }
    }

    /// <summary>
    /// Starts draining (handing this node's replicas over to other nodes), or cancels that if the request is null.
    /// Stores the change durably and announces it immediately.
    /// </summary>
    public void SetDrain(NodeDrainRequest? order)
    {
        store.Values.Drain.Save(order);
        RefreshDescription();
    }

    /// <summary>Durably sets this node's failure domain labels, and announces them immediately.</summary>
    public void SetLabels(FailureDomainLabels labels)
    {
        store.Values.Labels.Save(labels);
        RefreshDescription();
    }

    /// <summary>Republishes this node's addresses, labels and other details to its peers.</summary>
    public void RefreshDescription() => swarm.Post(new CoreInput.NodeDescriptionChanged(BuildDescription()));

    /// <summary>Creates the error for a command that needs the network rules before they have arrived.</summary>
    public static CommandException NoCharter() => new(
        CommandExitCode.Refused, "no-charter",
        "this node has not received the network rules yet: see `weightswarm peers`, and try again once it has " +
        "connected to another node");

    /// <summary>The error for an <c>add</c> that was started in a network which the node has left since.</summary>
    public static CommandException NetworkChanged(string model) => new(
        CommandExitCode.Incomplete, "network-changed",
        $"this node left its network while {model} was being added; to publish it in another network, join that " +
        "network and run the same 'add' again, which resumes the work");

    private Task StartCoreAsync(NetworkId network, ImmutableArray<InviteBootstrapPeer> peers)
    {
        var core = new SwarmCore(
            new SwarmCoreDependencies(
                network, key, new EcdsaVerifier(), store.Sequence,
                BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)), RandomNumberGenerator.GetBytes(32))
            {
                SurplusTimers = store.SurplusTimers.List(),
            },
            clock.Now);
        var known = store.Peers.Load(64).Where(p => p.Node != key.Id).Select(p => p.EndPoint);
        return swarm.StartCoreAsync(core,
        [
            new CoreInput.NodeDescriptionChanged(BuildDescription()),
            new CoreInput.ReplicaSearchStateChanged(IsPending: true),
            new CoreInput.CacheRestored(store.Cache.List()),
            new CoreInput.PinsChanged(store.Pins.List()),
            new CoreInput.SavedPeersLoaded(store.Reputation.Load(store.Peers.LoadAnchors(), clock.Now)),
            new CoreInput.SavedAuditResultsLoaded(store.Audits.Load()),
            new CoreInput.RecordsRestored([.. LoadRecordsCharterFirst()]),
            new CoreInput.BootstrapRequested([.. peers.Select(p => p.EndPoint).Concat(known).Distinct()]),
        ]);
    }

    private IEnumerable<ReadOnlyMemory<byte>> LoadRecordsCharterFirst()
    {
        if (store.Membership.Get() is { Charter.IsEmpty: false } membership) yield return membership.Charter;
        foreach (var record in store.Records.LoadAll()) yield return record.Envelope;
    }

    private AdvertisedNodeInfo BuildDescription()
    {
        var labels = store.Values.Labels.Get();
        return new AdvertisedNodeInfo(
            endpoints.Current, labels.Operator, labels.Site, store.Values.Drain.Get() is not null, DaemonVersion.Text,
            _startedMs)
        {
            Declines = [.. store.Declines.Load().Select(kept => kept.Rule)],
            LanEndpoints = endpoints.Lan,
            AnnouncedAddresses = [.. endpoints.AnnouncedAddresses],
            HostName = endpoints.AnnouncedName?.ToString() ?? "",
            Asn = labels.Asn,
            Country = labels.Country,
            UsesRelays = relay.UsesRelays,
            OffersRelay = relay.OffersRelay,
            UsualAbsenceMs = store.Absences.UsualMs,
        };
    }

    private sealed class LockReleaser(SemaphoreSlim semaphore) : IDisposable
    {
        public void Dispose() => semaphore.Release();
    }
}
