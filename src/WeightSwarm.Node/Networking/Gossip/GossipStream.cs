using System.Threading.Channels;
using Grpc.Core;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Platform.Threading;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Limits of the gossip protocol, in bytes.</summary>
internal static class GossipLimits
{
    /// <summary>Maximum frame size, including any content chunk.</summary>
    public const int FrameBytes = 256 * 1024;
}

/// <summary>Callbacks for the frames and protocol violations received on a gossip stream.</summary>
/// <param name="Frame">Called for each received frame. Invoke the action once the frame has been handled.</param>
/// <param name="Violation">Called when the peer violates the transport protocol.</param>
internal sealed record GossipStreamCallbacks(Action<Frame, Action> Frame, Action<ProtocolViolation, string> Violation);

/// <summary>
/// An open gossip stream with a bounded send queue, a bounded receive window, and a send and a receive loop. A peer
/// that stops reading is dropped; it synchronises the records it missed when it reconnects.
/// </summary>
internal sealed class GossipStream(
    SessionId id, NodeId peer, IPEndPoint remote, IAsyncStreamReader<Frame> reader, IAsyncStreamWriter<Frame> writer)
    : IDisposable
{
    public const int MaxQueuedBytes = 8 << 20;
    private const int MaxQueuedFrames = 4096, WindowBytes = 128 * 1024;

    private readonly CancellationTokenSource _closed = new();
    private readonly WakeSignal _frameHandled = new();
    private readonly Channel<(Frame Frame, int Bytes)> _outgoing = Channel.CreateBounded<(Frame, int)>(
        new BoundedChannelOptions(MaxQueuedFrames) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait });

    private readonly Lock _requestLock = new();
    private TokenBucket _requests;
    private long _queued, _unhandledBytes;
    private volatile bool _closing, _slow, _helloSent, _helloReceived;

    /// <summary>Write timeout, after which the peer is dropped.</summary>
    internal TimeSpan SendTimeout { get; init; } = TimeSpan.FromSeconds(10);

    public SessionId Id => id;
    public NodeId Peer => peer;
    public IPEndPoint Remote => remote;

    /// <summary>Whether the stream runs through a relay, in which case <see cref="Remote"/> is 0.0.0.0.</summary>
    public bool IsRelayed { get; init; }

    /// <summary>Whether both sides have sent their hello frame; until then the peer may be a non-member.</summary>
    public bool IsEstablished => _helloSent && _helloReceived && !_closing;

    /// <summary>Counts a request for metadata or a proof; false if it has to wait.</summary>
    public bool TryChargeRequest(TokenBucketRate rate, long nowMs)
    {
        lock (_requestLock) return _requests.TryTake(rate, 1, nowMs);
    }

    /// <summary>Queues a frame. Ends the stream if the queue is full; does nothing once it has ended.</summary>
    public void Send(Frame frame)
    {
        var bytes = frame.CalculateSize();
        if (Interlocked.Add(ref _queued, bytes) <= MaxQueuedBytes && _outgoing.Writer.TryWrite((frame, bytes)))
        {
            if (frame.Hello is not null) _helloSent = true;
            return;
        }
        _slow = !_closing;
        End(TimeSpan.Zero);
    }

    /// <summary>Stops reading, sends the queued frames and then the reason, and ends the stream.</summary>
    public void Close(string reason)
    {
        _closing = true;
        _outgoing.Writer.TryWrite((new Frame { Close = new Close { Reason = reason } }, 0));
        _outgoing.Writer.TryComplete();
        End(TimeSpan.FromSeconds(1));
    }

    /// <summary>Runs the send and receive loops until either ends, for whatever reason.</summary>
    public async Task RunAsync(GossipStreamCallbacks callbacks, CancellationToken stopping)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_closed.Token, stopping);
        var sending = PumpOutAsync(end.Token);
        var receiving = PumpInAsync(callbacks, end.Token);
        // If the last frame read caused a close, let the reason be sent first.
        if (await Task.WhenAny(sending, receiving) == receiving && _closing) await sending;
        await end.CancelAsync();
        await Task.WhenAll(sending, receiving);
        if (_slow) callbacks.Violation(ProtocolViolation.SlowReader, "the peer reads gossip frames too slowly");
    }

    public void Dispose() => _closed.Dispose();

    private void End(TimeSpan after)
    {
        try
        {
            if (after == TimeSpan.Zero) _closed.Cancel();
            else _closed.CancelAfter(after);
        }
        catch (ObjectDisposedException)
        {
            // Already ended: a slow responder can hold a reference after the stream is disposed.
        }
    }

    private async Task PumpOutAsync(CancellationToken end)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(end);
        try
        {
            await foreach (var (frame, bytes) in _outgoing.Reader.ReadAllAsync(end))
            {
                timeout.CancelAfter(SendTimeout);
                await writer.WriteAsync(frame, timeout.Token);
                timeout.CancelAfter(Timeout.InfiniteTimeSpan);
                Interlocked.Add(ref _queued, -bytes);
            }
        }
        catch (Exception e) when (GossipStreamErrorClassifier.IsStreamEnd(e))
        {
            _slow |= timeout.IsCancellationRequested && !end.IsCancellationRequested;
            _outgoing.Writer.TryComplete();
        }
    }

    private async Task PumpInAsync(GossipStreamCallbacks callbacks, CancellationToken end)
    {
        try
        {
            while (await reader.MoveNext(end) && !_closing)
            {
                var bytes = reader.Current.CalculateSize();
                if (reader.Current.Hello is not null) _helloReceived = true;
                // TCP then applies backpressure, so a flood fills the sender's memory, not this node's.
                while (Interlocked.Read(ref _unhandledBytes) >= WindowBytes) await _frameHandled.WaitAsync(end);
                Interlocked.Add(ref _unhandledBytes, bytes);
                callbacks.Frame(reader.Current, () => OnFrameHandled(bytes));
            }
        }
        catch (Exception e) when (GossipStreamErrorClassifier.IsStreamEnd(e))
        {
            _outgoing.Writer.TryComplete();
            if (GossipStreamErrorClassifier.IsMalformedInput(e))
                callbacks.Violation(ProtocolViolation.Malformed, "malformed or oversized frame");
        }
    }

    private void OnFrameHandled(int bytes)
    {
        Interlocked.Add(ref _unhandledBytes, -bytes);
        _frameHandled.Set();
    }
}
