using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Networks;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Overview;

/// <summary>Handles <c>ping</c> and <c>peers</c>, and reports this node's part in the network.</summary>
public sealed class SwarmStatusHandler(
    SwarmHandle swarm, ModelLookup lookup, DaemonOptions options, ReachabilityTracker reachability,
    FindableSetting findable, Clock clock) : IControlHandler, IStatusSource
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Ping", PingAsync), new("Peers", PeersAsync),
        new("ShowVersion", () => new ShowVersionReply { Version = DaemonVersion.Text }),
    ];

    /// <summary>Reads no disk, so that frequent health checks let disks sleep.</summary>
    internal async Task<PingReply> PingAsync(CancellationToken cancellation)
    {
        await swarm.FlushAsync(cancellation);
        return new PingReply();
    }

    /// <summary>Lists the known peers and their connections.</summary>
    public Task<PeersReply> PeersAsync(CancellationToken cancellation) =>
        swarm.QueryNetworkAsync(core => PeerReplyMapper.Map(core, clock.Now), cancellation);

    /// <inheritdoc/>
    public async Task AddStatusAsync(StatusReply reply, CancellationToken cancellation)
    {
        reply.Reach = options.IsLoopbackOnly ? null : MapReach(reachability.Current);
        var (snapshot, audits) =
            await swarm.QueryAsync(core => (core?.Snapshot, AuditReplyMapper.Summarise(core)), cancellation);
        reply.Audits = audits;
        reply.Unlisted.AddRange(await lookup.DescribeUnlistedAsync(snapshot, cancellation));
        if (snapshot is null) return;
        // A node that has just joined must be told too, before it knows whether the network is public.
        reply.Findable = swarm.Charter is null ? findable.IsAllowed : findable.IsOn;
        if (snapshot.Nodes.TryGetValue(snapshot.Self, out var own))
            reply.Endpoints.AddRange(own.Endpoints.Select(MapEndpoint));
        reply.Reach?.Dialled = snapshot.HasBeenDialled;
        if (snapshot.GetReachability(clock.Now) is not { } reach) return;
        AddCounts(reply, reach.View, snapshot.Held);
        reply.Unusable = LocalHoldingMapper.FindUnusable(reach, snapshot.Held);
        reply.Arriving.AddRange(reach.View.Models.Where(ModelArrival.IsArriving)
            .Select(model => ModelReplyMapper.MapCatalogued(snapshot, model.Entry.FirstCommit)));
        reply.SlicesFetching = (uint)snapshot.Fetching.Values.Sum(slices => slices.Count);
        reply.ModelsOnlyHere = (uint)reach.View.CountLastOnlineCopies(snapshot.Held);
        reply.ModelsLastCopies = (uint)reach.View.CountLastOnlineCopies(snapshot.Held, others: 1);
        reply.Reach?.UnreachableHolders.AddRange(reach.ListHoldersWithoutPath().Select(node => node.ToString()));
        reply.UnreachableNames.AddRange(reach.ListHoldersWithoutPath().Select(snapshot.GetName));
        reply.Reach?.RelayAvailable = reach.IsRelayAvailable;
    }

    private static void AddCounts(StatusReply reply, SwarmView view, ImmutableSortedDictionary<Hash256, SliceSet> held)
    {
        var others = view.Nodes.Values.Where(n => n.Id != view.Self).ToList();
        reply.NodesKnown = (uint)others.Count;
        reply.NodesOnline = (uint)others.Count(n => n.AbsentSinceMs is null);
        foreach (var (model, slices) in held)
        {
            if (view.Find(model)?.Entry is not { } entry) continue;
            reply.ModelsHeld++;
            reply.SlicesHeld += (uint)slices.Count;
            reply.BytesHeld += (ulong)slices.Slices.Where(slice => slice < entry.Slices).Sum(entry.GetSliceBytes);
        }
    }

    private static EndpointInfo MapEndpoint(Endpoint endpoint) => new()
    {
        Ip = new IPAddress(endpoint.Ip.Span).ToString(),
        GossipPort = Math.Max(endpoint.GossipPort, endpoint.Ipv6GossipPort),
        TorrentPort = endpoint.TorrentPort,
    };

    private static ReachInfo MapReach(ReachabilityState state) => new()
    {
        DhtNodes = (ulong)(state.DhtNodes ?? 0),
        DhtFound = (uint)state.Found,
        OutsidePort = (uint)(state.ExternalPort ?? 0),
        OutsideTorrentPort = (uint)(state.ExternalTorrentPort ?? 0),
        Announced = (uint)state.Announcements.Torrents,
        AnnounceS = (uint)(state.Announcements.IntervalMs / 1000),
        ModelsAnnounced = (uint)state.Announcements.Models,
        ModelsNotAnnounced = (uint)state.Announcements.Omitted,
        DhtMonthlyBytes = (ulong)state.Announcements.MonthlyBytes,
    };
}
