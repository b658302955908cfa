using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Dispatches incoming tunnel connections on the gossip port. Each is a peer connecting back at this node's request, a
/// tunnel that ends at this node, or a request to be relayed to another member.
/// </summary>
internal sealed partial class TunnelListener(
    NodeKey key, TunnelTransport transport, TunnelRendezvous rendezvous, TunnelAcceptor acceptor, Relay relay,
    GossipAdmissionControl admission, IHostApplicationLifetime lifetime, ILogger<TunnelListener> log) : ITunnelListener
{
    public async Task RunAsync(ConnectionContext connection, SslStream tls)
    {
        if (PeerCertificateIdentity.GetNodeId(tls.RemoteCertificate) is not { } peer) return;
        var stopping = lifetime.ApplicationStopping;
        try
        {
            using var timeout = TunnelTransport.CreateSetupTimeout(stopping);
            var request = await tls.ReadMessageAsync(RelayRequest.Parser, timeout.Token);
            if (!await transport.IsMemberAsync(peer, timeout.Token))
            {
                await RefuseAsync(tls, peer, "only members may open tunnels", stopping);
                return;
            }
            admission.ExemptFromHostLimit(connection);
            if (!request.Ticket.IsEmpty) await (rendezvous.TryDeliver(peer, request.Ticket, tls) ?? Task.CompletedTask);
            // The server closes the connection when this method returns.
            else if (await ServeAsync(new TunnelConnection(tls, peer, () => { }), request, stopping) is { } refusal)
                await RefuseAsync(tls, peer, refusal, stopping);
        }
        catch (Exception e) when (StreamSplice.IsDisconnect(e))
        {
            LogFailed(peer.ShortId, e.Message);
        }
    }

    private async Task<string?> ServeAsync(TunnelConnection caller, RelayRequest request, CancellationToken stopping)
    {
        if (!Hash256.TryRead(request.Target.Span, out var hash)) return "the target is not a node id";
        var target = new NodeId(hash);
        if (target != key.Id)
            return await relay.RunAsync(
                caller, target, Hash256.TryRead(request.Model.Span, out var model) ? model : null, stopping);
        await caller.Stream.WriteMessageAsync(new RelayReply(), stopping);
        await acceptor.AcceptAsync(caller, stopping);
        return null;
    }

    private Task RefuseAsync(Stream stream, NodeId peer, string reason, CancellationToken stopping)
    {
        LogFailed(peer.ShortId, reason);
        return stream.WriteMessageAsync(new RelayReply { Refusal = reason }, stopping);
    }

    [LoggerMessage(1040, LogLevel.Debug, "A tunnel connection from {Peer} failed: {Reason}")]
    private partial void LogFailed(string peer, string reason);
}
