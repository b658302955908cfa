using System.Net.Sockets;
using Grpc.Net.Client;

namespace WeightSwarm.Control.Server;

/// <summary>Connects to a daemon's control socket.</summary>
public static class ControlChannel
{
    /// <summary>Name of the gRPC trailer that carries startup progress when a starting daemon rejects a call.</summary>
    public const string StartingTrailer = "weightswarm-starting";

    // Large enough for the .torrent of a multi-terabyte model. The daemon is trusted, so a generous limit is safe.
    private const int MaxReplyBytes = 256 * 1024 * 1024;

    /// <summary>Opens a gRPC channel to a socket whose path is at most 107 bytes. The caller disposes it.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The path is longer than the system allows.</exception>
    public static GrpcChannel Open(string socketPath)
    {
        var endPoint = new UnixDomainSocketEndPoint(socketPath);
        return Open(cancellation => ConnectAsync(endPoint, cancellation));
    }

    /// <summary>Opens a gRPC channel over the connections that a function makes. The caller disposes it.</summary>
    public static GrpcChannel Open(Func<CancellationToken, ValueTask<Stream>> connect) =>
        // The host name is sent to the daemon, which ignores it.
        GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions
        {
            // Commands start faster without the HTTP features that a local socket does not need.
            HttpHandler = new SocketsHttpHandler
            {
                UseProxy = false,
                UseCookies = false,
                AllowAutoRedirect = false,
                ActivityHeadersPropagator = null,
                EnableMultipleHttp2Connections = true,
                ConnectCallback = (_, cancellation) => connect(cancellation),
            },
            DisposeHttpClient = true,
            MaxReceiveMessageSize = MaxReplyBytes,
            CompressionProviders = [],
        });

    internal static async ValueTask<Stream> ConnectAsync(
        UnixDomainSocketEndPoint endPoint, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(endPoint, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
