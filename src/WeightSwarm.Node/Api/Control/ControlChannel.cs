using System.Net.Sockets;
using Grpc.Net.Client;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Connects to a daemon's control socket.</summary>
public static class ControlChannel
{
    // A .torrent of several terabytes has this size; the daemon is the caller's own, so a generous limit costs nothing.
    private const int MaxAnswerBytes = 256 * 1024 * 1024;

    /// <summary>A channel whose every connection goes to the socket; the caller disposes it.</summary>
    /// <param name="socketPath">The socket's path, at most 107 bytes.</param>
    /// <exception cref="ArgumentOutOfRangeException">The path is longer than the system allows.</exception>
    public static GrpcChannel Open(string socketPath)
    {
        var endPoint = new UnixDomainSocketEndPoint(socketPath);
        // The host of the address is sent to the daemon, which does not look at it.
        return GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions
        {
            HttpHandler = HandlerOf(endPoint),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = MaxAnswerBytes,
            CompressionProviders = [],
        });
    }

    /// <summary>All that the web has and a socket of this machine has not is off: commands start sooner.</summary>
    private static SocketsHttpHandler HandlerOf(UnixDomainSocketEndPoint endPoint) => new()
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        EnableMultipleHttp2Connections = true,
        ConnectCallback = (_, cancellation) => ConnectAsync(endPoint, cancellation),
    };

    private static async ValueTask<Stream> ConnectAsync(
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
