using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Handles the connections to the gossip port that ask for the tunnel protocol instead of HTTP/2.</summary>
public interface ITunnelListener
{
    /// <summary>The tunnel protocol's ALPN id.</summary>
    static SslApplicationProtocol Protocol { get; } = new("weightswarm-tunnel/1");

    /// <summary>Runs a connection whose TLS handshake is complete, until it ends.</summary>
    Task RunAsync(ConnectionContext connection, SslStream tls);
}

/// <summary>Serves the gossip port: gossip, searches by name, and tunnels, over mutual TLS 1.3.</summary>
public sealed class GossipServer(
    DaemonOptions options, X509Certificate2 certificate, GossipStreamTable streams, GossipAdmissionControl admission,
    ITunnelListener tunnels, Finder.FinderBase finder, ReachabilityTracker reachability, Clock clock)
    : KestrelHostedService("gossip")
{
    // A relay at its rate limit fills this buffer on every connection, and the default is 1 MiB.
    private const int ReadBufferBytes = 128 * 1024;

    /// <inheritdoc/>
    protected override void Listen(KestrelServerOptions kestrel)
    {
        ConfigureLimits(kestrel.Limits);
        kestrel.Listen(options.BindAddress, options.GossipPort, endpoint =>
        {
            endpoint.Protocols = HttpProtocols.Http2;
            endpoint.Use(next => connection => admission.RunAsync(connection, next));
            endpoint.UseHttps(new HttpsConnectionAdapterOptions
            {
                ServerCertificate = certificate,
                SslProtocols = SslProtocols.Tls13,
                ClientCertificateMode = ClientCertificateMode.RequireCertificate,
                // Certificates are self-signed. Only the key matters; its node id is passed to the core.
                ClientCertificateValidation = (presented, _, _) =>
                    PeerCertificateIdentity.GetNodeId(presented) is { } peer && !admission.IsBanned(peer),
                OnAuthenticate = (_, tls) =>
                {
                    tls.CertificateChainPolicy = PeerCertificateIdentity.CreateNoChainPolicy();
                    tls.ApplicationProtocols!.Add(ITunnelListener.Protocol);
                },
                HandshakeTimeout = TimeSpan.FromSeconds(5),
            });
            endpoint.Use(next => connection => GossipAdmissionControl.OnHandshakeCompletedAsync(connection, next));
            endpoint.Use(next => connection => RouteAsync(connection, next));
        });
    }

    private Task RouteAsync(ConnectionContext connection, ConnectionDelegate gossip)
    {
        if (connection.Features.Get<ISslStreamFeature>()?.SslStream is { } tls
            && tls.NegotiatedApplicationProtocol == ITunnelListener.Protocol)
        {
            clock.ReportActivity();
            return tunnels.RunAsync(connection, tls);
        }
        if (connection.Features.Get<IConnectionSocketFeature>()?.Socket is MeteredSocket socket) socket.IsGossip = true;
        return gossip(connection);
    }

    /// <summary>Sets Kestrel's limits: one stream per peer, and a flow-control window that fits one frame.</summary>
    private static void ConfigureLimits(KestrelServerLimits limits)
    {
        limits.KeepAliveTimeout = TimeSpan.FromSeconds(20);
        limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(40);
        limits.Http2.MaxStreamsPerConnection = 2;
        limits.Http2.InitialStreamWindowSize = limits.Http2.InitialConnectionWindowSize =
            GossipLimits.FrameBytes + 64 * 1024;
    }

    /// <inheritdoc/>
    protected override void AddServices(IServiceCollection services) => services
        .AddSingleton<IConnectionListenerFactory>(
            new InterfaceBoundListenerFactory(options, isLan: false) { ReadBufferBytes = ReadBufferBytes })
        .AddGrpcServices(
            V1.Gossip.BindService(new GossipService(streams, admission, reachability)), Finder.BindService(finder))
        .AddPlainGrpc(GossipLimits.FrameBytes);

    /// <inheritdoc/>
    protected override void Map(WebApplication app) => app.MapGrpcService<GrpcMethodRegistration>();

    /// <summary>Returns a caller's address, never as ::ffff:a.b.c.d, which others cannot dial.</summary>
    internal static IPEndPoint GetCaller(ServerCallContext context)
    {
        var connection = context.GetHttpContext().Connection;
        var address = connection.RemoteIpAddress ?? IPAddress.None;
        return new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, connection.RemotePort);
    }

    private sealed class GossipService(
        GossipStreamTable streams, GossipAdmissionControl admission, ReachabilityTracker reachability)
        : V1.Gossip.GossipBase
    {
        public override async Task Session(
            IAsyncStreamReader<Frame> requestStream, IServerStreamWriter<Frame> responseStream,
            ServerCallContext context)
        {
            var connection = context.GetHttpContext().Connection;
            if (PeerCertificateIdentity.GetNodeId(connection.ClientCertificate) is not { } peer)
                throw new RpcException(
                    new Status(StatusCode.Unauthenticated, "a P-256 client certificate is required"));
            var remote = GetCaller(context);
            reachability.OnCaller(remote.Address);
            await context.WriteResponseHeadersAsync(new Metadata { { OutboundGossipCall.ProofHeader, "1" } });
            if (!admission.IsBanned(peer)) await streams.AcceptAsync(peer, remote, requestStream, responseStream);
            if (admission.IsBanned(peer)) context.GetHttpContext().Features.Get<GossipConnection>()?.CloseAfterDelay();
        }
    }
}
