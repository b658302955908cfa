using System.Collections.Immutable;
using System.Net;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>status</c> and <c>peers</c>.</summary>
internal sealed class StatusVerbs(
    SwarmInbox inbox, Clock clock, DaemonFacts daemon, TroubleList troubles, NetworkVerbs network,
    DonationVerbs donations, LimitVerbs limits, PauseVerbs pausing, IHeldModels held, ScrubProgress scrub,
    Movement movement, NodeStore store, CustodyTable table)
{
    public async Task<StatusReply> StatusAsync(StatusRequest request, CancellationToken cancellation)
    {
        var reply = daemon.Describe();
        reply.Limits = limits.InForce();
        reply.Paused.AddRange(pausing.Look());
        reply.Donations.AddRange(donations.Look());
        var found = await troubles.LookAsync(cancellation);
        reply.Troubles.AddRange(found.Select(TroubleReplies.Of));
        reply.Warnings.AddRange(found.Where(trouble => trouble.Kind.IsWarning).Select(trouble => trouble.ToString()));
        reply.Reads.AddRange(ReadReplies.All(held, scrub));
        reply.Network = await network.InfoAsync(cancellation);
        await movement.AddToAsync(reply, cancellation);
        reply.Unlisted.AddRange(await inbox.AskAsync(
            core => ModelLookup.ListUnlisted(core, store).Select(e => ModelReplies.Describe(core, e, table)).ToList(),
            cancellation));
        // Counting replicas is slow, so do it outside the core's thread.
        if (await inbox.AskAsync(core => Count(core, reply), cancellation) is (var view, var slices))
            LastCopyReplies.AddTo(reply, view, slices, clock.Now);
        return reply;
    }

    public Task<PeersReply> PeersAsync(PeersRequest request, CancellationToken cancellation) =>
        inbox.AskNetworkAsync(core => PeerReplies.Of(core, clock.Now), cancellation);

    /// <summary>
    /// Adds the core's counts to the reply and returns the state they came from; null until the charter is known.
    /// </summary>
    private static (SwarmView View, ImmutableSortedDictionary<Hash256, SliceSet> Held)? Count(
        SwarmCore? core, StatusReply reply)
    {
        if (core is not null && core.Nodes.TryGetValue(core.Self, out var own))
            reply.Endpoints.AddRange(own.Endpoints.Select(EndpointOf));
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
            reply.BytesHeld += (ulong)slices.Slices.Where(slice => slice < entry.Slices).Sum(entry.SliceBytes);
        }
        reply.SlicesFetching = (uint)core.Fetching.Values.Sum(s => s.Count);
        AuditReplies.AddTo(reply, core, view);
        return (view, core.Held);
    }

    private static EndpointInfo EndpointOf(Endpoint endpoint) => new()
    {
        Ip = new IPAddress(endpoint.Ip.Span).ToString(),
        GossipPort = Math.Max(endpoint.GossipPort, endpoint.Ipv6GossipPort),
        TorrentPort = endpoint.TorrentPort,
    };
}
