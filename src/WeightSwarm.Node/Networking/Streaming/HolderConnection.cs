using System.Buffers;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Tunnels;

namespace WeightSwarm.Node.Networking.Streaming;

/// <summary>Carries the requests that a holder pulls from a model's queue, and its answers. Thread-safe.</summary>
internal sealed class HolderConnection(
    Metainfo metainfo, BlockQueue queue, HolderPipeline holder, GatewayTraffic traffic, TimeProvider time)
{
    // A holder that is busy with members sends outsiders very little.
    private static readonly TimeSpan _stallTimeout = TimeSpan.FromSeconds(60), _setupTimeout = TimeSpan.FromSeconds(20),
        _idleTimeout = TimeSpan.FromSeconds(10), _checkInterval = TimeSpan.FromMilliseconds(100);

    private long _progressAt;
    private int _unanswered;
    private volatile bool _isClosing;

    public BlockQueue Queue => queue;

    public HolderPipeline Holder => holder;

    /// <summary>Whether the connection has ended, or is about to.</summary>
    public bool IsClosing => _isClosing;

    /// <summary>Makes <see cref="RunAsync"/> end shortly, without counting a failure.</summary>
    public void Close() => _isClosing = true;

    /// <summary>Runs until the connection fails, stalls or has been idle for ten seconds. Call once.</summary>
    public async Task RunAsync(TorrentTunnel.Opener open, CancellationToken stopping)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        try
        {
            end.CancelAfter(_setupTimeout);
            using var tunnel = await open(end.Token) ?? throw new IOException("no route to the holder works");
            var wire = new PeerWire(tunnel.Stream);
            await wire.StartAsync(metainfo, end.Token);
            end.CancelAfter(Timeout.InfiniteTimeSpan);
            RecordProgress();
            Task[] loops =
                [RequestAsync(tunnel.Stream, end.Token), WatchAsync(end.Token), ReceiveAsync(wire, end.Token)];
            await Task.WhenAny(loops);
            await end.CancelAsync();
            await Task.WhenAll(loops);
        }
        catch (Exception e) when (StreamSplice.IsDisconnect(e))
        {
            // Other holders take the requests over.
        }
        finally
        {
            queue.OnDisconnected(holder, hasFailed: !_isClosing);
            Close();
        }
    }

    private async Task WatchAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(_checkInterval, time);
        while (!_isClosing && await timer.WaitForNextTickAsync(cancellation))
        {
            var quiet = time.GetElapsedTime(Volatile.Read(ref _progressAt));
            if (quiet > _stallTimeout) return;
            if (quiet > _idleTimeout && !queue.Needs(holder)) Close();
            // Requests become overdue without any event.
            holder.Wake.Set();
        }
    }

    private async Task RequestAsync(Stream stream, CancellationToken cancellation)
    {
        var messages = new ArrayBufferWriter<byte>();
        while (true)
        {
            messages.ResetWrittenCount();
            foreach (var request in queue.Pull(holder))
            {
                // The time without requests is no stall.
                if (!request.IsCancelled && Interlocked.Increment(ref _unanswered) == 1) RecordProgress();
                var kind = request.IsCancelled ? PeerMessageKind.Cancel : PeerMessageKind.Request;
                PeerWire.Write(messages, kind, request.Block, request.Download.GetBlockBytes(request.Block.Offset));
            }
            if (messages.WrittenCount > 0) await stream.WriteAsync(messages.WrittenMemory, cancellation);
            await holder.Wake.WaitAsync(cancellation);
        }
    }

    private async Task ReceiveAsync(PeerWire wire, CancellationToken cancellation)
    {
        while (true)
        {
            var message = await wire.ReadAsync(cancellation);
            if (message.Kind is not (PeerMessageKind.Block or PeerMessageKind.Reject)) continue;
            Interlocked.Decrement(ref _unanswered);
            queue.OnAnswer(holder, message);
            if (message.Kind == PeerMessageKind.Block) RecordProgress();
            await traffic.OnReceivedAsync(message.Data.Length, cancellation);
        }
    }

    private void RecordProgress() => Volatile.Write(ref _progressAt, time.GetTimestamp());
}
