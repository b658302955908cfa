using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Durability;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>status</c> and <c>peers</c>.</summary>
internal sealed class StatusHandler(
    SwarmCoreWorkQueue inbox, Clock clock, DaemonRuntimeInfo daemon, DiagnosticCollector diagnostics,
    NetworkCommandHandler network,
    DonatedSpaceHandler donations, BandwidthLimitHandler limits, PauseHandler pausing, IStoredModelSource held,
    ScrubProgressTracker scrub, TransferStatusMapper transfers, NodeStore store, ReplicaTable table)
{
    public async Task<StatusReply> StatusAsync(StatusRequest request, CancellationToken cancellation)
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
        reply.Unlisted.AddRange(await inbox.QueryAsync(
            core => ModelLookup.ListUnlisted(core, store).Select(e => ModelReplyMapper.Describe(core, e, table))
                .ToList(),
            cancellation));
        // Counting replicas is slow, so do it outside the core's thread.
        if (await inbox.QueryAsync(core => AddCounts(core, reply), cancellation) is (var view, var slices))
            LastReplicaStatusReporter.AddTo(reply, view, slices, clock.Now);
        if (reply.Reach is not null && await inbox.QueryAsync(HolderReachability.FromCore, cancellation) is { } reach)
        {
            reply.Reach.UnreachableHolders.AddRange(reach.ListHoldersWithoutPath().Select(node => node.ToString()));
            reply.Reach.RelayAvailable = reach.IsRelayAvailable;
        }
        return reply;
    }

    public Task<PeersReply> PeersAsync(PeersRequest request, CancellationToken cancellation) =>
        inbox.QueryNetworkAsync(core => PeerReplyMapper.Map(core, clock.Now), cancellation);

    /// <summary>
    /// Adds network statistics to the status reply. Returns their inputs: the network view and this node's model
    /// slices. Returns null until the network rules have been received.
    /// </summary>
    private static (SwarmView View, ImmutableSortedDictionary<Hash256, SliceSet> Held)? AddCounts(
        SwarmCore? core, StatusReply reply)
    {
        if (core is not null && core.Nodes.TryGetValue(core.Self, out var own))
            reply.Endpoints.AddRange(own.Endpoints.Select(MapEndpoint));
        if (core?.View is not { } view) return null;
        var others = view.Nodes.Values.Where(n => n.Id != core.Self).ToList();
        reply.NodesKnown = (uint)others.Count;
        reply.NodesOnline = (uint)others.Count(n => n.AbsentSinceMs is null);
        var held = view.Models
            .Select(m => (m.Entry, Slices: core.Held.GetValueOrDefault(m.Entry.ModelId) ?? SliceSet.Empty));
        foreach (var (entry, slices) in held.Where(h => !h.Slices.IsEmpty))
        {
            reply.ModelsHeld++;
            reply.SlicesHeld += (uint)slices.Count;
            reply.BytesHeld += (ulong)slices.Slices.Where(slice => slice < entry.Slices).Sum(entry.GetSliceBytes);
        }
        reply.SlicesFetching = (uint)core.Fetching.Values.Sum(s => s.Count);
        AuditReplyMapper.AddTo(reply, core, view);
        return (view, core.Held);
    }

    private static EndpointInfo MapEndpoint(Endpoint endpoint) => new()
    {
        Ip = new IPAddress(endpoint.Ip.Span).ToString(),
        GossipPort = Math.Max(endpoint.GossipPort, endpoint.Ipv6GossipPort),
        TorrentPort = endpoint.TorrentPort,
    };
}
