using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>status</c>, <c>ping</c> and <c>peers</c>.</summary>
internal sealed class StatusHandler(
    SwarmHandle swarm, Clock clock, DaemonRuntimeInfo daemon, DiagnosticCollector diagnostics,
    NetworkCommandHandler network,
    DonatedSpaceHandler donations, BandwidthLimitHandler limits, PauseHandler pausing, IStoredModelSource held,
    ScrubProgressTracker scrub, TransferStatusMapper transfers, NodeStore store, ReplicaTable table)
{
    public async Task<StatusReply> StatusAsync(CancellationToken cancellation)
    {
        var reply = daemon.Describe();
        reply.Limits = await limits.GetLimitsInForceAsync(cancellation);
        reply.Paused.AddRange(pausing.ListReasons());
        reply.Donations.AddRange(donations.ListDonations());
        var found = await diagnostics.CheckAsync(cancellation);
        reply.Troubles.AddRange(found.Select(DiagnosticMapper.Map));
        reply.Warnings.AddRange(
            found.Where(diagnostic => diagnostic.Kind.IsWarning).Select(diagnostic => diagnostic.ToString()));
        reply.Reads.AddRange(ScrubStatusMapper.MapAll(held, scrub));
        reply.Network = await network.GetInfoAsync(cancellation);
        await transfers.AddToAsync(reply, cancellation);
        var (snapshot, reach) = await swarm.QueryAsync(
            core => (AddCoreState(core, reply), core?.GetReachability(clock.Now)), cancellation);
        reply.Unlisted.AddRange(
            await ModelReplyMapper.DescribeUnlistedAsync(swarm, snapshot, store, table, cancellation));
        if (snapshot is null || reach is null) return reply;
        AddCounts(reply, reach.View, snapshot.Held);
        reply.ModelsOnlyHere = (uint)reach.View.FindLastCopies(snapshot.Held).Count();
        reply.ModelsLastCopies = (uint)reach.View.FindLastCopies(snapshot.Held, others: 1).Count();
        if (reply.Reach is not null)
        {
            reply.Reach.UnreachableHolders.AddRange(reach.ListHoldersWithoutPath().Select(node => node.ToString()));
            reply.Reach.RelayAvailable = reach.IsRelayAvailable;
        }
        return reply;
    }

    /// <summary>Reads no disk, so that frequent health checks let disks sleep.</summary>
    public Task<PingReply> PingAsync(CancellationToken cancellation) =>
        swarm.QueryAsync(_ => new PingReply(), cancellation);

    public Task<PeersReply> PeersAsync(CancellationToken cancellation) =>
        swarm.QueryNetworkAsync(core => PeerReplyMapper.Map(core, clock.Now), cancellation);

    /// <summary>
    /// Fills in the fields that must be read from <see cref="SwarmCore"/> on its event loop. Returns a snapshot from
    /// which the other fields can be computed on any thread.
    /// </summary>
    private static SwarmSnapshot? AddCoreState(SwarmCore? core, StatusReply reply)
    {
        if (core is null) return null;
        if (core.Nodes.TryGetValue(core.Self, out var own)) reply.Endpoints.AddRange(own.Endpoints.Select(MapEndpoint));
        reply.Reach?.Dialled = core.HasBeenDialled;
        if (core.View is { } view)
        {
            reply.SlicesFetching = (uint)core.Fetching.Values.Sum(s => s.Count);
            AuditReplyMapper.AddTo(reply, core, view);
        }
        return core.Snapshot;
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
}
