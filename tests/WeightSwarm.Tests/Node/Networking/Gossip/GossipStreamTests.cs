using System.Net;
using System.Threading.Channels;
using Grpc.Core;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Node.Networking.Gossip;

public sealed class GossipStreamTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    private readonly Channel<Frame> _incoming = Channel.CreateUnbounded<Frame>();
    private readonly List<(ProtocolViolation Violation, string What)> _violations = [];
    private readonly Queue<Action> _waiting = new();

    /// <summary>A slow reply may find its stream closed, which must not crash the daemon.</summary>
    [Fact]
    public void Send_AfterDispose_DoesNothing()
    {
        var stream = CreateStream(null!, null!);
        stream.Dispose();
        var thrown = Record.Exception(() =>
        {
            for (var i = 0; i < 10_000; i++) stream.Send(new Frame());
            stream.Close("over");
        });
        Assert.Null(thrown);
    }

    [Fact]
    public async Task RunAsync_PeerDoesNotRead_EndsWithViolation()
    {
        using var stream = CreateStream(new Reader(_incoming), new Writer(stuck: true), TimeSpan.FromMilliseconds(50));
        var running = stream.RunAsync(CreateSink(), CancellationToken.None);
        stream.Send(new Frame { Ping = new Ping() });
        await running.WaitAsync(_timeout);
        Assert.Equal(ProtocolViolation.SlowReader, Assert.Single(_violations).Violation);
    }

    [Fact]
    public async Task RunAsync_SendQueueOverflows_EndsWithViolation()
    {
        using var stream = CreateStream(new Reader(_incoming), new Writer(stuck: true));
        var running = stream.RunAsync(CreateSink(), CancellationToken.None);
        var part = new Frame
        {
            ContentPart = new ContentPart { Data = Google.Protobuf.ByteString.CopyFrom(new byte[128 * 1024]) },
        };
        for (var i = 0; i <= GossipStream.MaxQueuedBytes / (128 * 1024); i++) stream.Send(part);
        await running.WaitAsync(_timeout);
        Assert.Equal(ProtocolViolation.SlowReader, Assert.Single(_violations).Violation);
    }

    [Fact]
    public async Task RunAsync_WhileCoreIsBusy_ReadsOnlyOneWindow()
    {
        using var stream = CreateStream(new Reader(_incoming), new Writer());
        using var stop = new CancellationTokenSource();
        var frame = new Frame { Close = new Close { Reason = new string('x', 10_000) } };
        for (var i = 0; i < 100; i++) _incoming.Writer.TryWrite(frame);
        var running = stream.RunAsync(CreateSink(), stop.Token);
        // Reads complete synchronously until the window is full, so the pump is already blocked here.
        Assert.Equal(14, _waiting.Count);
        Assert.Equal(85, _incoming.Reader.Count);
        _waiting.Dequeue()();
        _waiting.Dequeue()();
        await Support.Eventually.True(
            () => _incoming.Reader.Count == 83, _timeout, () => $"{_incoming.Reader.Count} frames unread");
        await stop.CancelAsync();
        await running.WaitAsync(_timeout);
        Assert.Empty(_violations);
    }

    [Fact]
    public async Task Close_SendsReason_AndStopsReading()
    {
        var writer = new Writer();
        using var stream = CreateStream(new Reader(_incoming), writer);
        var running = stream.RunAsync(CreateSink(), CancellationToken.None);
        stream.Close("banned");
        for (var i = 0; i < 100; i++) _incoming.Writer.TryWrite(new Frame());
        await running.WaitAsync(_timeout);
        Assert.Equal("banned", writer.Written.Single().Close.Reason);
        Assert.Empty(_waiting);
    }

    private static GossipStream CreateStream(
        IAsyncStreamReader<Frame> reader, IAsyncStreamWriter<Frame> writer, TimeSpan? timeout = null) =>
        new(new SessionId(1), NodeId.FromPublicKey("peer"u8), new IPEndPoint(IPAddress.Loopback, 1), reader,
            writer)
        {
            SendTimeout = timeout ?? TimeSpan.FromSeconds(10),
        };

    private GossipStreamCallbacks CreateSink() =>
        new((_, handled) => _waiting.Enqueue(handled), (violation, what) => _violations.Add((violation, what)));

    private sealed class Reader(Channel<Frame> frames) : IAsyncStreamReader<Frame>
    {
        public Frame Current { get; private set; } = new();

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (!await frames.Reader.WaitToReadAsync(cancellationToken)) return false;
            Current = await frames.Reader.ReadAsync(cancellationToken);
            return true;
        }
    }

    private sealed class Writer(bool stuck = false) : IAsyncStreamWriter<Frame>
    {
        public List<Frame> Written { get; } = [];
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(Frame message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(Frame message, CancellationToken cancellationToken)
        {
            if (stuck) return new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            Written.Add(message);
            return Task.CompletedTask;
        }
    }
}
