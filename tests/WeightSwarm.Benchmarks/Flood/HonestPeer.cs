using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Benchmarks.Flood;

/// <summary>A well-behaved gossip neighbour that publishes holdings and reports the records it receives.</summary>
internal sealed class HonestPeer : IDisposable
{
    private const long TtlMs = 30_000;

    private readonly NodeKey _key = NodeKey.Generate();
    private readonly NetworkId _network;
    private readonly X509Certificate2 _certificate;
    private readonly GrpcChannel _channel;
    private readonly AsyncDuplexStreamingCall<Frame, Frame> _call;
    private readonly SemaphoreSlim _writing = new(1, 1);
    private ulong _seq;

    public HonestPeer(IPEndPoint address, NetworkId network)
    {
        _network = network;
        _certificate = SelfSignedCertificate.Create(_key, TimeProvider.System);
        _channel = GrpcChannel.ForAddress($"https://{address}", new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler { UseProxy = false, SslOptions = CreateTlsOptions() },
            DisposeHttpClient = true,
        });
        _call = new V1.Gossip.GossipClient(_channel).Session();
    }

    /// <summary>The reason the daemon closed the stream; empty while it is open.</summary>
    public string CloseReason { get; private set; } = "";

    /// <summary>Performs the handshake, asks to be a neighbour and reads until the stream ends.</summary>
    /// <param name="onRecord">Called with the bytes of each received record.</param>
    public async Task RunAsync(Action<ByteString> onRecord)
    {
        await SendAsync(new Frame
        {
            Hello = new Hello
            {
                NetworkId = ByteString.CopyFrom(_network.Hash.ToArray()),
                Protocol = 1,
                KeepsCommits = true,
            },
        });
        await SendAsync(new Frame { Neighbour = new Neighbour { Active = true } });
        try
        {
            while (await _call.ResponseStream.MoveNext(CancellationToken.None))
                await HandleFrameAsync(_call.ResponseStream.Current, onRecord);
        }
        catch (RpcException e)
        {
            if (CloseReason.Length == 0) CloseReason = e.Status.Detail;
        }
    }

    public Task PushAsync(ByteString record) => SendAsync(new Frame { Push = new Push { Envelopes = { record } } });

    /// <summary>Creates a serialised holding record for a new model.</summary>
    public ByteString CreateHolding(int number)
    {
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        _seq = Math.Max(_seq + 1, (ulong)now);
        var record = RecordEnvelopeCodec.Write(
            _key, _network, Core.Protocol.Records.RecordKind.Holding,
            Hash256.Compute(BitConverter.GetBytes(number)).ToArray(),
            new Holding { Verified = ByteString.CopyFrom(1) }, _seq, now, TtlMs);
        return ByteString.CopyFrom(record.Bytes.Span);
    }

    public Task PingAsync() => SendAsync(new Frame { Ping = new Ping { Nonce = 1 } });

    public void Dispose()
    {
        _call.Dispose();
        _channel.Dispose();
        _certificate.Dispose();
        _key.Dispose();
        _writing.Dispose();
    }

    private async Task HandleFrameAsync(Frame frame, Action<ByteString> onRecord)
    {
        switch (frame.KindCase)
        {
            case Frame.KindOneofCase.Push:
                foreach (var envelope in frame.Push.Envelopes) onRecord(envelope);
                break;
            case Frame.KindOneofCase.Ping:
                await SendAsync(new Frame { Pong = new Pong { Nonce = frame.Ping.Nonce } });
                break;
            case Frame.KindOneofCase.Close:
                CloseReason = frame.Close.Reason;
                break;
        }
    }

    private async Task SendAsync(Frame frame)
    {
        await _writing.WaitAsync();
        try
        {
            await _call.RequestStream.WriteAsync(frame);
        }
        finally
        {
            _writing.Release();
        }
    }

    private SslClientAuthenticationOptions CreateTlsOptions() => new()
    {
        EnabledSslProtocols = SslProtocols.Tls13,
        ClientCertificates = [_certificate],
        LocalCertificateSelectionCallback = (_, _, _, _, _) => _certificate,
        RemoteCertificateValidationCallback = (_, presented, _, _) => presented is not null,
    };
}
