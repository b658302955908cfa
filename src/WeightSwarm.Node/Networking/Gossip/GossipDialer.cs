using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>An outbound gossip stream whose peer has been authenticated by its key.</summary>
internal sealed record OutboundGossipCall(
    NodeId Peer, GrpcChannel Channel, AsyncDuplexStreamingCall<Frame, Frame> Session) : IDisposable
{
    /// <summary>The response header without which a dialler of version 0.7 sends no proof of membership.</summary>
    public const string ProofHeader = "weightswarm-membership";

    public void Dispose()
    {
        Session.Dispose();
        Channel.Dispose();
    }
}

/// <summary>
/// Opens outbound streams over TLS 1.3 with this node's self-signed certificate. Only the key in the peer's certificate
/// matters: it must hash to the expected node id, if there is one.
/// </summary>
public sealed partial class GossipDialer(
    X509Certificate2 certificate, GossipAdmissionControl admission, InterfaceBoundConnector connector,
    ILogger<GossipDialer> log)
{
    private static readonly TimeSpan _connectTimeout = TimeSpan.FromSeconds(10), _keepAlive = TimeSpan.FromSeconds(40);

    /// <summary>Opens a stream; null if there is no response or a different node responds.</summary>
    internal async Task<OutboundGossipCall?> DialAsync(
        IPEndPoint address, NodeId? expected, CancellationToken cancellation)
    {
        if (admission.IsBanned(address.Address)) return null;
        NodeId? proved = null;
        var handler = CreateHandler(key =>
        {
            proved = key;
            return (expected is null || key == expected) && !admission.IsBanned(key);
        });
        var channel = GrpcChannel.ForAddress($"https://{address}", new GrpcChannelOptions
        {
            HttpHandler = handler,
            DisposeHttpClient = true,
            MaxReceiveMessageSize = GossipLimits.FrameBytes,
            CompressionProviders = [],
        });
        try
        {
            var call = new V1.Gossip.GossipClient(channel).Session(cancellationToken: cancellation);
            await call.ResponseHeadersAsync.WaitAsync(_connectTimeout, cancellation);
            if (proved is { } peer) return new OutboundGossipCall(peer, channel, call);
        }
        catch (Exception e) when (e is RpcException or HttpRequestException or TimeoutException or IOException)
        {
            LogDialFailed(address, e.Message);
        }
        channel.Dispose();
        return null;
    }

    private SocketsHttpHandler CreateHandler(Func<NodeId, bool> accept) => new()
    {
        ConnectTimeout = _connectTimeout,
        KeepAlivePingDelay = _keepAlive,
        KeepAlivePingTimeout = _keepAlive,
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.Always,
        PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
        UseProxy = false,
        AllowAutoRedirect = false,
        ConnectCallback = ConnectAsync,
        SslOptions = PeerCertificateIdentity.CreateClientOptions(certificate, accept),
    };

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var stream = await connector.ConnectHttpAsync(context, cancellation);
        if (stream is NetworkStream { Socket: MeteredSocket socket }) socket.IsGossip = true;
        return stream;
    }

    [LoggerMessage(1001, LogLevel.Debug, "Could not open a gossip session with {Address}: {Reason}")]
    private partial void LogDialFailed(IPEndPoint address, string reason);
}
