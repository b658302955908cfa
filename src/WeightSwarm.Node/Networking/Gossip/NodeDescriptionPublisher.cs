using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Keeps the description that this node advertises to its peers up to date.</summary>
public sealed class NodeDescriptionPublisher(
    NodeStore store, SwarmHandle swarm, AdvertisedEndpoints endpoints, RelayPolicy relay, WorkPauseGate pause,
    Clock clock)
{
    private readonly long _startedMs = clock.Now.UnixMs;

    /// <summary>A rule for each catalogued model that the owner declines by hash.</summary>
    internal IReadOnlyList<ModelDeclineRule> DeclinedModels { get; set; } = [];

    /// <summary>How this node answers searches by name.</summary>
    internal (bool IsUnfindable, bool HasGateway) FinderRole { get; set; }

    /// <summary>From now on, republishes the description when the endpoints or a pause change. Call it once.</summary>
    internal void FollowChanges()
    {
        endpoints.Changed += Refresh;
        pause.Changed += OnPauseChanged;
    }

    /// <summary>
    /// Starts draining (handing this node's replicas over to other nodes), or cancels that if the request is null.
    /// Stores the change durably and announces it immediately.
    /// </summary>
    public void SetDrain(NodeDrainRequest? request)
    {
        store.Values.Drain.Save(request);
        Refresh();
    }

    /// <summary>Durably sets this node's failure domain labels, and announces them immediately.</summary>
    public void SetLabels(FailureDomainLabels labels)
    {
        store.Values.Labels.Save(labels);
        Refresh();
    }

    /// <summary>Records that this node is serving, unless it is paused. Call it about once a minute.</summary>
    /// <exception cref="NodeStoreException">The time cannot be saved.</exception>
    internal void RecordUptime()
    {
        if (pause.IsPaused) return;
        var usualMs = store.Absences.UsualMs;
        store.Absences.Observe(clock.Now.UnixMs);
        if (store.Absences.UsualMs != usualMs) Refresh();
    }

    /// <summary>Announces that a pause has just started or ended. Its start outlasts a restart.</summary>
    /// <exception cref="NodeStoreException">The time cannot be saved. The change is still announced.</exception>
    private void OnPauseChanged()
    {
        try
        {
            store.Absences.Observe(clock.Now.UnixMs, mustSave: true);
        }
        finally
        {
            Refresh();
        }
    }

    /// <summary>Republishes this node's addresses, labels and other details to its peers.</summary>
    internal void Refresh() => swarm.Post(new CoreInput.NodeDescriptionChanged(Build()));

    internal AdvertisedNodeInfo Build()
    {
        var (labels, lan) = (store.Values.Labels.Get(), endpoints.Lan);
        var lanAddresses = LanDetector.ListOwn(
            lan.Select(own => new IPEndPoint(own.Ip, own.GossipPort)), LocalNetworkInterface.ReadAll());
        return new AdvertisedNodeInfo(
            endpoints.Current, labels.Operator, labels.Site, store.Values.Drain.Get() is not null, DaemonVersion.Text,
            _startedMs)
        {
            Declines = [.. store.Declines.Load().Select(kept => kept.Rule).Where(r => !r.IsEmpty), .. DeclinedModels],
            Name = store.Values.Name.Get() ?? "",
            LanEndpoints = lan,
            LanAddresses = [.. lanAddresses],
            AnnouncedAddresses = [.. endpoints.AnnouncedAddresses],
            HostName = endpoints.AnnouncedName?.ToString() ?? "",
            Asn = labels.Asn,
            Country = labels.Country,
            UsesRelays = relay.UsesRelays,
            OffersRelay = relay.OffersRelay,
            IsUnfindable = FinderRole.IsUnfindable,
            HasFindableGateway = FinderRole.HasGateway,
            UsualAbsenceMs = store.Absences.UsualMs,
            PausedSinceMs = !pause.IsPaused ? 0 : store.Absences.AliveMs is > 0 and var aliveMs ? aliveMs : _startedMs,
        };
    }
}
