using System.Net;
using System.Net.Http.Headers;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Node.Networking.Gossip;

/// <summary>
/// Most ways in which a stream ends are harmless: only bytes that no peer may send count as a protocol violation.
/// Tested over real HTTP/2, on both the dialling and the accepting side.
/// </summary>
public sealed class GossipStreamErrorClassifierTests
{
    private const string Path = "/weightswarm.v1.Gossip/Session";
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    /// <summary>A five-byte header followed by a ping.</summary>
    private static readonly byte[] _completeFrame = [0, 0, 0, 0, 2, 0x32, 0];
    private static readonly byte[] _truncatedFrame = [0, 0, 0, 0, 200, 0x32, 0];

    /// <summary>Ways in which the server ends the stream, and whether each counts as malformed.</summary>
    public static TheoryData<string, bool> Ends => new()
    {
        { "well", false }, { "throws", false }, { "cut", false }, { "cut-abort", false }, { "abort", false },
        { "reset-0", false }, { "reset-1", false }, { "reset-2", false }, { "reset-3", false }, { "reset-7", false },
        { "reset-8", false }, { "reset-11", false }, { "status-13", false }, { "status-8", false },
        { "status-12", false }, { "echo", false }, { "cut-head", false }, { "flag", true }, { "huge", true },
        { "over", true }, { "compressed", true }, { "unparsable", true },
    };

    [Theory]
    [MemberData(nameof(Ends))]
    public async Task Dialler_DistinguishesMalformedDataFromStreamEnd(string end, bool isMalformed)
    {
        await using var host = await GrpcTestHost.StartAsync(
            map: app => app.MapPost(Path, http => RespondAsync(http, end)));
        using var call = new V1.Gossip.GossipClient(host.Channel(new GrpcChannelOptions
        {
            MaxReceiveMessageSize = GossipLimits.FrameBytes,
            CompressionProviders = [],
        })).Session();
        AssertScored(isMalformed, await RunAsync(call.ResponseStream, call.RequestStream));
    }

    /// <summary>Ways in which the client ends the stream, and whether each counts as malformed.</summary>
    public static TheoryData<string, bool> ClientEnds => new()
    {
        { "well", false }, { "cut", false }, { "cut-head", false }, { "cut-abort", false }, { "abort", false },
        { "throws", false }, { "flag", true }, { "huge", true }, { "over", true }, { "compressed", true },
        { "unparsable", true },
    };

    [Theory]
    [MemberData(nameof(ClientEnds))]
    public async Task Acceptor_DistinguishesMalformedDataFromStreamEnd(string end, bool isMalformed)
    {
        var service = new Acceptor();
        await using var host = await GrpcTestHost.StartAsync(
            maxRequestBytes: GossipLimits.FrameBytes,
            map: app => app.MapGrpcService(V1.Gossip.BindService(service)));
        using (var http = new HttpClient())
        using (var stop = new CancellationTokenSource())
        using (var request = new HttpRequestMessage(HttpMethod.Post, host.Address + Path)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new Body(end, stop, service.Received.Task),
        })
        {
            request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
            await Record.ExceptionAsync(() => http.SendAsync(request, stop.Token).WaitAsync(_timeout));
        }
        AssertScored(isMalformed, await service.Ended.Task.WaitAsync(_timeout));
    }

    private static void AssertScored(bool isMalformed, IReadOnlyList<ProtocolViolation> violations) =>
        Assert.Equal(isMalformed ? [ProtocolViolation.Malformed] : [], violations);

    private static byte[] GetTrailingBytes(string end) => end switch
    {
        "flag" => [7, 0, 0, 0, 0],
        "huge" => [0, 0xFF, 0, 0, 0],
        // One byte over the limit, with no body: it must be rejected from the header alone.
        "over" => [0, 0, 4, 0, 1],
        "compressed" => [1, 0, 0, 0, 1, 0],
        "unparsable" => [0, 0, 0, 0, 2, 0x32, 0x7F],
        "cut" or "cut-abort" => _truncatedFrame,
        "cut-head" => [0, 0],
        _ => [],
    };

    private static async Task RespondAsync(HttpContext http, string end)
    {
        http.Response.ContentType = "application/grpc";
        await http.Response.Body.WriteAsync(_completeFrame);
        await http.Response.Body.WriteAsync(GetTrailingBytes(end));
        await http.Response.Body.FlushAsync();
        if (end.StartsWith("status-", StringComparison.Ordinal)) http.Response.AppendTrailer("grpc-status", end[7..]);
        if (end == "echo")
        {
            // The status sent by a peer that found one of this node's messages too large.
            http.Response.AppendTrailer("grpc-status", "8");
            http.Response.AppendTrailer(
                "grpc-message", "Received message exceeds the maximum configured message size.");
        }
        if (end == "throws") throw new InvalidOperationException("a bug of the other side");
        if (end.EndsWith("abort", StringComparison.Ordinal)) http.Abort();
        if (end.StartsWith("reset-", StringComparison.Ordinal))
            http.Features.Get<IHttpResetFeature>()!.Reset(int.Parse(end[6..]));
    }

    private static async Task<IReadOnlyList<ProtocolViolation>> RunAsync(
        IAsyncStreamReader<Frame> reader, IAsyncStreamWriter<Frame> writer, Action? received = null)
    {
        List<ProtocolViolation> violations = [];
        var remote = new IPEndPoint(IPAddress.Loopback, 1);
        using var stream =
            new GossipStream(new SessionId(1), NodeId.FromPublicKey("peer"u8), remote, reader, writer);
        var sink = new GossipStreamCallbacks(
            (_, handled) => { handled(); received?.Invoke(); }, (violation, _) => violations.Add(violation));
        await stream.RunAsync(sink, CancellationToken.None).WaitAsync(_timeout);
        return violations;
    }

    private sealed class Acceptor : V1.Gossip.GossipBase
    {
        public TaskCompletionSource Received { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
        public TaskCompletionSource<IReadOnlyList<ProtocolViolation>> Ended { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async Task Session(
            IAsyncStreamReader<Frame> requestStream, IServerStreamWriter<Frame> responseStream,
            ServerCallContext context) =>
            Ended.SetResult(await RunAsync(requestStream, responseStream, () => Received.TrySetResult()));
    }

    private sealed class Body(string end, CancellationTokenSource stop, Task received) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(_completeFrame);
            await stream.WriteAsync(GetTrailingBytes(end));
            await stream.FlushAsync();
            await received.WaitAsync(_timeout);
            if (end == "throws") throw new IOException("the sender fails");
            if (end.EndsWith("abort", StringComparison.Ordinal)) await stop.CancelAsync();
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
