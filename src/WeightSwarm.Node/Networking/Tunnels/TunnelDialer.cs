using System.Collections.Concurrent;
using Google.Protobuf;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>How a tunnel chooses between a direct route and a relay.</summary>
internal enum TunnelRouting { DirectFirst, DirectOnly, RelayFirst }

/// <summary>
/// Opens tunnels (end-to-end TLS connections) to other nodes. By default, relays through a third node only if neither
/// end accepts incoming connections.
/// </summary>
public sealed partial class TunnelDialer(
    TunnelTransport transport, TunnelRendezvous rendezvous, SwarmHandle swarm, IHostApplicationLifetime lifetime,
    DaemonOptions options, ILogger<TunnelDialer> log)
{
    private const int MaxRelaysTried = 3;

    private readonly ConcurrentDictionary<TunnelConnection, (Hash256? Model, NodeId Via)> _relayed = new();

    /// <summary>
    /// Lists the nodes at which a tunnel to the target can be set up, best first: the target itself, this node (the
    /// target connects back) or relays. Unless the tunnel is for data, only relays are listed, since direct gossip
    /// needs no tunnel. <paramref name="preferred"/> goes before the other relays.
    /// </summary>
    internal static IReadOnlyList<NodeId> GetRoutes(
        SwarmSnapshot? snapshot, NodeId target, bool forData, NodeId? preferred = null)
    {
        if (snapshot?.View is not { } view || view.Nodes.GetValueOrDefault(target) is not { UsesRelays: true } node)
            return [];
        List<NodeId> routes = [];
        if (forData && node.IsDialable) routes.Add(target);
        // A target that has dialled this node can do so again, whatever its record says about itself.
        if (forData && snapshot.Peers.Any(p => p.Peer == target && p is { IsOutbound: false, IsRelayed: false }))
            routes.Insert(0, snapshot.Self);
        else if (forData && !snapshot.IsBehindNat) routes.Add(snapshot.Self);
        return [.. routes, .. GetRelays(view, target).OrderBy(relay => relay != preferred).Take(MaxRelaysTried)];
    }

    /// <summary>Lists the other nodes that can relay to the target, best first.</summary>
    internal static IReadOnlyList<NodeId> GetRelays(SwarmView view, NodeId target) =>
        [.. RelaySelector.Select(view, target).Where(relay => relay != view.Self)];

    /// <inheritdoc cref="TunnelQuota.HasSpareSlot"/>
    internal bool HasSpareSlot(NodeId target) => transport.Quota.HasSpareSlot(target);

    /// <summary>Names the relays of the tunnels that are open for a model's download; empty for none.</summary>
    public string DescribeRelays(Hash256 model) => string.Join(" and ", _relayed.Values
        .Where(open => open.Model == model).Select(open => swarm.Current?.Describe(open.Via)).Distinct());

    /// <summary>Offers the torrent engine a tunnel to a holder; null if too many tunnels or files are open.</summary>
    internal TorrentTunnel? TryListen(NodeId holder, Hash256 model, TunnelRouting routing, NodeId? relay) =>
        TorrentTunnel.TryStart(
            holder, token => OpenAsync(holder, model, routing, relay, token), transport.Quota,
            lifetime.ApplicationStopping);

    /// <summary>
    /// Opens a tunnel for BitTorrent, or for gossip if <paramref name="model"/> is null. Returns null if all of
    /// <see cref="GetRoutes"/> fail. The caller must first take a slot from <see cref="TunnelTransport.Quota"/>.
    /// </summary>
    internal async Task<TunnelConnection?> OpenAsync(
        NodeId target, Hash256? model, TunnelRouting routing, NodeId? relay, CancellationToken cancellation,
        bool forOutsiders = false, IEnumerable<uint>? hashPieces = null)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var (self, routes) = (snapshot?.Self, GetRoutes(snapshot, target, model is not null, relay));
        // A daemon that listens on loopback uses no relays and contacts no other machine, but does accept tunnels.
        if (forOutsiders && options.IsLoopbackOnly) routes = IsOnLoopback(snapshot, target) ? [target] : [];
        bool IsDirect(NodeId via) => via == self || via == target;
        foreach (var via in routes.Where(via => routing != TunnelRouting.DirectOnly || IsDirect(via))
            .OrderBy(via => routing == TunnelRouting.RelayFirst && IsDirect(via)))
        {
            using var timeout = TunnelTransport.CreateSetupTimeout(cancellation);
            TunnelConnection? tunnel = null;
            try
            {
                var outer = via == self ? await rendezvous.CallAsync(target, timeout.Token)
                    : await RequestAsync(via, target, model, timeout.Token);
                tunnel = await transport.SecureAsClientAsync(outer, target, timeout.Token);
                var request = new TunnelRequest
                {
                    Bittorrent = model is not null,
                    Model = ByteString.CopyFrom(model?.ToArray() ?? []),
                    ForOutsiders = forOutsiders,
                    HashPieces = { hashPieces ?? [] },
                };
                await tunnel.Stream.WriteMessageAsync(request, timeout.Token);
                LogOpened(model is null ? "gossip" : "BitTorrent", target.ShortId, via.ShortId);
                if (IsDirect(via)) return tunnel;
                _relayed[tunnel] = (model, via);
                return new TunnelConnection(tunnel.Stream, tunnel.Peer, () =>
                {
                    _relayed.TryRemove(tunnel, out _);
                    tunnel.Dispose();
                });
            }
            catch (Exception e) when (StreamSplice.IsDisconnect(e))
            {
                tunnel?.Dispose();
                cancellation.ThrowIfCancellationRequested();
                LogFailed(target.ShortId, via.ShortId, e.Message);
            }
        }
        return null;
    }

    private static bool IsOnLoopback(SwarmSnapshot? snapshot, NodeId node) =>
        PeerAddressReader.GetGossipAddresses(snapshot, node).All(address => IPAddress.IsLoopback(address.Address));

    private async Task<TunnelConnection> RequestAsync(
        NodeId via, NodeId target, Hash256? model, CancellationToken cancellation)
    {
        var connection = await transport.ConnectAsync(via, cancellation);
        try
        {
            var request = new RelayRequest
            {
                Target = ByteString.CopyFrom(target.Hash.ToArray()),
                Model = ByteString.CopyFrom(model?.ToArray() ?? []),
            };
            await connection.Stream.WriteMessageAsync(request, cancellation);
            var reply = await connection.Stream.ReadMessageAsync(RelayReply.Parser, cancellation);
            return reply.Refusal.Length == 0 ? connection
                : throw new IOException($"refused: {PlainText.Sanitise(reply.Refusal)}");
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    [LoggerMessage(1042, LogLevel.Debug, "Opened a {Purpose} tunnel to {Target} via {Via}")]
    private partial void LogOpened(string purpose, string target, string via);

    [LoggerMessage(1043, LogLevel.Debug, "Could not open a tunnel to {Target} via {Via}: {Reason}")]
    private partial void LogFailed(string target, string via, string reason);
}
