using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Accepts incoming tunnels, which are end-to-end TLS connections from other network members. Connects each to this
/// node's gossip service or torrent engine.
/// </summary>
internal sealed partial class TunnelAcceptor(
    DaemonOptions options, TunnelTransport transport, GossipStreamTable streams, TorrentEngineHost host,
    IBlockHashSender hashes, IHostApplicationLifetime lifetime, ILogger<TunnelAcceptor> log)
{
    // Offers that are being answered. Until the inner handshake, only the offering peer is known.
    private readonly TunnelQuota _answering = new(total: 16, perNode: 8);

    /// <summary>Handles a gossip message in which a peer asks for a tunnel, by dialling it in the background.</summary>
    public void OnOffer(NodeId peer, TunnelOffer offer)
    {
        if (offer.Ticket.Length == TunnelRendezvous.TicketBytes && !options.IsLoopbackOnly)
            _ = Task.Run(() => AnswerAsync(peer, offer, lifetime.ApplicationStopping));
    }

    /// <summary>Runs a tunnel on a connection that a member opened to this node, until it ends.</summary>
    public async Task AcceptAsync(TunnelConnection outer, CancellationToken stopping)
    {
        using var slot = _answering.TryTake(outer.Peer);
        if (slot is not null) await RunAsync(outer, slot, stopping);
    }

    private async Task AnswerAsync(NodeId peer, TunnelOffer offer, CancellationToken stopping)
    {
        try
        {
            using var slot = _answering.TryTake(peer) ?? throw new IOException("too many tunnels are being set up");
            using var timeout = TunnelTransport.CreateSetupTimeout(stopping);
            using var outer = await transport.ConnectAsync(peer, timeout.Token);
            await outer.Stream.WriteMessageAsync(new RelayRequest { Ticket = offer.Ticket }, timeout.Token);
            await RunAsync(outer, slot, stopping);
        }
        catch (Exception e) when (StreamSplice.IsDisconnect(e))
        {
            LogFailed(peer.ShortId, e.Message);
        }
    }

    private async Task RunAsync(TunnelConnection outer, IDisposable setup, CancellationToken stopping)
    {
        using var timeout = TunnelTransport.CreateSetupTimeout(stopping);
        using var tunnel = await transport.SecureAsServerAsync(outer, timeout.Token);
        var request = await tunnel.Stream.ReadMessageAsync(TunnelRequest.Parser, timeout.Token);
        // The relay is not trusted to have checked this.
        if (!await transport.IsMemberAsync(tunnel.Peer, timeout.Token))
            throw new IOException($"{tunnel.Peer.ShortId} is not a member of this network");
        using var slot = transport.Quota.TryTake(tunnel.Peer) ?? throw new IOException("too many tunnels are open");
        setup.Dispose();
        if (request.HashPieces.Count > 0) await hashes.SendAsync(request, tunnel.Stream, stopping);
        else if (request.Bittorrent)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await ConnectToEngineAsync(socket, tunnel.Peer, request, timeout.Token);
            await using var local = new NetworkStream(socket);
            await StreamSplice.RunAsync(tunnel.Stream, local, beforeWrite: null, stopping);
        }
        else
        {
            var frames = new TunnelFrameStream(tunnel.Stream);
            await streams.RunRelayedAsync(tunnel.Peer, outbound: false, frames, frames);
        }
    }

    private async Task ConnectToEngineAsync(
        Socket socket, NodeId peer, TunnelRequest request, CancellationToken cancellation)
    {
        var (address, peerAddress) = (options.LocalAddress, ToLoopbackAddress(peer.Hash.ToArray()));
        // A tunnel carries one connection, so its encrypted handshake cannot be retried in plaintext.
        var namesModel = Hash256.TryRead(request.Model.Span, out var model);
        if (namesModel) await host.Engine.ExpectPeerAsync(model.ToString(), peerAddress, cancellation);
        // libtorrent treats two peers with the same address and listen port as one, and drops the second. A peer that
        // names no model keeps one address, so that the engine notices its repeated attempts.
        var source = namesModel ? ToLoopbackAddress(RandomNumberGenerator.GetBytes(3)) : peerAddress;
        if (request.ForOutsiders) source = MemberAddressLoop.ToOutsiderAddress(source);
        if (address.AddressFamily == AddressFamily.InterNetwork) socket.Bind(new IPEndPoint(source, 0));
        await socket.ConnectAsync(address, host.Engine.ListenPort, cancellation);
    }

    private static IPAddress ToLoopbackAddress(byte[] seed) =>
        new([127, .. seed[..3].Select(value => (byte)(1 + value % 254))]);

    [LoggerMessage(1041, LogLevel.Debug, "A tunnel offered by {Peer} failed: {Reason}")]
    private partial void LogFailed(string peer, string reason);
}
