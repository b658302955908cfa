using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Support;

/// <summary>
/// A peer with its own key that sends garbage at up to a given rate and redials as soon as it is disconnected. It only
/// connects to loopback or the RFC 2544 test range.
/// </summary>
internal sealed class HostilePeer : IDisposable
{
    private const int TickMs = 10, RedialMs = 50;

    private static readonly IPNetwork _testNetwork = IPNetwork.Parse("198.18.0.0/15");

    private readonly IPEndPoint _victim;
    private readonly GarbageGenerator _garbage;
    private readonly int _bytesPerTick;
    private readonly Func<TimeSpan, CancellationToken, IAsyncEnumerable<int>> _ticker;
    private readonly NodeKey _key = NodeKey.Generate();
    private readonly X509Certificate2 _certificate;
    private long _bytesSent, _connections;

    public HostilePeer(
        IPEndPoint victim, NetworkId network, Garbage kind, int seed, int bytesPerSecond,
        Func<TimeSpan, CancellationToken, IAsyncEnumerable<int>> ticker)
    {
        _ticker = ticker;
        if (!IPAddress.IsLoopback(victim.Address) && !_testNetwork.Contains(victim.Address))
            throw new ArgumentException($"{victim} is neither on loopback nor in {_testNetwork}");
        _victim = victim;
        _garbage = new GarbageGenerator(kind, network, seed);
        _bytesPerTick = bytesPerSecond / (1000 / TickMs);
        _certificate = SelfSignedCertificate.Create(_key, TimeProvider.System);
    }

    public NodeId Id => _key.Id;

    /// <summary>Whether the victim learns this peer's id and can therefore ban it.</summary>
    public bool IsIdentifiable => _garbage.IsGrpc;

    /// <summary>The address that a gRPC peer dials from; null for the system's choice.</summary>
    public IPAddress? GrpcSource { get; init; }

    /// <summary>Bytes passed to the operating system.</summary>
    public long BytesSent => Interlocked.Read(ref _bytesSent);

    /// <summary>Number of connections that got as far as sending.</summary>
    public long Connections => Interlocked.Read(ref _connections);

    /// <summary>Sends garbage until cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await foreach (var _ in _ticker(TimeSpan.FromMilliseconds(RedialMs), stop)) await ConnectOnceAsync(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Cancellation is the normal way to stop.
        }
    }

    public void Dispose()
    {
        _certificate.Dispose();
        _key.Dispose();
    }

    private async Task ConnectOnceAsync(CancellationToken stop)
    {
        try
        {
            if (_garbage.IsGrpc) await FloodGrpcAsync(stop);
            else await FloodRawAsync(stop);
        }
        catch (Exception e) when (
            e is IOException or HttpRequestException or SocketException or AuthenticationException)
        {
            // Being disconnected is expected.
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // HttpClient cancels the request's body if the victim disconnects before it has sent the response headers.
        }
    }

    private async Task FloodRawAsync(CancellationToken stop)
    {
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(_victim, stop);
        if (!_garbage.IsTls)
        {
            await FloodAsync(tcp.GetStream(), stop);
            return;
        }
        await using var tls = new SslStream(tcp.GetStream());
        await tls.AuthenticateAsClientAsync(CreateTlsOptions(), stop);
        await FloodAsync(tls, stop);
    }

    private async Task FloodGrpcAsync(CancellationToken stop)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false, SslOptions = CreateTlsOptions() };
        if (GrpcSource is not null) handler.ConnectCallback = (_, cancellation) => DialAsync(GrpcSource, cancellation);
        using var client = new HttpClient(handler);
        using var request = new HttpRequestMessage(
            HttpMethod.Post, $"https://{_victim}/weightswarm.v1.Gossip/Session")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new FloodContent(this),
        };
        request.Headers.TE.ParseAdd("trailers");
        request.Content.Headers.ContentType = new("application/grpc");
        using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
        // Discard the responses, or flow control would stall the stream.
        await response.Content.CopyToAsync(Stream.Null, stop);
    }

    private async ValueTask<Stream> DialAsync(IPAddress source, CancellationToken cancellation)
    {
        var socket = new Socket(source.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Bind(new IPEndPoint(source, 0));
            await socket.ConnectAsync(_victim, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private SslClientAuthenticationOptions CreateTlsOptions() => new()
    {
        EnabledSslProtocols = SslProtocols.Tls13,
        ClientCertificates = [_certificate],
        LocalCertificateSelectionCallback = (_, _, _, _, _) => _certificate,
        RemoteCertificateValidationCallback = (_, presented, _, _) => presented is not null,
    };

    private async Task FloodAsync(Stream stream, CancellationToken stop)
    {
        Interlocked.Increment(ref _connections);
        await SendAsync(stream, _garbage.CreateOpening(), stop);
        await foreach (var _ in _ticker(TimeSpan.FromMilliseconds(TickMs), stop))
            for (var left = _bytesPerTick; left > 0;)
                left -= await SendAsync(stream, _garbage.Next(), stop);
    }

    private async Task<int> SendAsync(Stream stream, byte[] bytes, CancellationToken stop)
    {
        await stream.WriteAsync(bytes, stop);
        await stream.FlushAsync(stop);
        Interlocked.Add(ref _bytesSent, bytes.Length);
        return bytes.Length;
    }

    private sealed class FloodContent(HostilePeer peer) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(
            Stream stream, TransportContext? context, CancellationToken cancellationToken) =>
            peer.FloodAsync(stream, cancellationToken);

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
