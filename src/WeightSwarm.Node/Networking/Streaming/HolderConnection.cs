using System.Buffers;
using System.Threading.Channels;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Networking.Streaming;

/// <summary>
/// Downloads pieces of one model over one connection to a holder. It keeps about a second of requests in flight, so
/// that an urgent piece never waits long behind read-ahead. Thread-safe.
/// </summary>
internal sealed class HolderConnection(Metainfo metainfo, GatewayTraffic traffic, TimeProvider time)
{
    // libtorrent's older versions drop requests beyond 500.
    private const int MinInFlight = 16, MaxInFlight = 480;
    private const int AveragedBlocks = 64;

    // A holder that is busy with members sends outsiders very little.
    private static readonly TimeSpan _stallTimeout = TimeSpan.FromSeconds(60), _setupTimeout = TimeSpan.FromSeconds(20),
        _idleTimeout = TimeSpan.FromSeconds(10), _checkInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<Download> _downloads = [];
    private readonly HashSet<BlockId> _inFlight = [];
    private readonly Channel<bool> _wake =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private long _progressAt = time.GetTimestamp(), _blocks;
    private TimeSpan _blockTime = TimeSpan.FromSeconds(1) / MinInFlight;
    private bool _hasEnded;

    /// <summary>Whether the connection ended while pieces were wanted from it.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Whether the connection was closed because nothing was wanted from it.</summary>
    public bool IsRetired
    {
        get
        {
            lock (_lock) return _hasEnded && !HasFailed;
        }
    }

    private int MaxRequests =>
        (int)Math.Clamp(TimeSpan.TicksPerSecond / Math.Max(1, _blockTime.Ticks), MinInFlight, MaxInFlight);

    /// <summary>Closes the connection within a second if nothing is wanted from it; returns whether it did.</summary>
    public bool TryRetire()
    {
        lock (_lock)
        {
            if (_hasEnded || _downloads.Count > 0) return false;
            return _hasEnded = true;
        }
    }

    /// <summary>Estimates when one more piece would be complete. An untried connection gets one piece first.</summary>
    public TimeSpan EstimateWait()
    {
        lock (_lock)
            return _blocks == 0 ? _stallTimeout * _downloads.Count
                : _blockTime * (_downloads.Sum(one => one.Missing) + metainfo.PieceLength / PeerWire.BlockBytes);
    }

    /// <summary>
    /// Returns the unverified hashes of a piece's blocks once all are written; null if the holder rejects the piece or
    /// the connection ends. Nothing is written after the task completes. One call for each piece at a time.
    /// </summary>
    /// <exception cref="IOException"><paramref name="write"/> failed.</exception>
    public async Task<byte[]?> FetchAsync(PieceRequest request, PieceBlockWriter write, CancellationToken cancellation)
    {
        var download = new Download(request, (int)metainfo.GetPieceBytes(request.Piece), write);
        lock (_lock)
        {
            if (_hasEnded) return null;
            if (_downloads.Count == 0) _progressAt = time.GetTimestamp();
            _downloads.Add(download);
        }
        _wake.Writer.TryWrite(true);
        try
        {
            return await download.Done.Task.WaitAsync(cancellation);
        }
        finally
        {
            lock (_lock) _downloads.Remove(download);
        }
    }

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
            lock (_lock) _progressAt = time.GetTimestamp();
            Task[] loops =
                [ReceiveAsync(wire, end.Token), RequestAsync(tunnel.Stream, end.Token), WatchAsync(end.Token)];
            await Task.WhenAny(loops);
            await end.CancelAsync();
            await Task.WhenAll(loops);
        }
        catch (Exception e) when (StreamSplice.IsDisconnect(e))
        {
            // The callers ask another holder.
        }
        finally
        {
            lock (_lock)
            {
                (_hasEnded, HasFailed) = (true, _downloads.Count > 0);
                foreach (var download in _downloads) download.Done.TrySetResult(null);
            }
        }
    }

    private async Task WatchAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(_checkInterval, time);
        while (await timer.WaitForNextTickAsync(cancellation))
            lock (_lock)
            {
                var quiet = time.GetElapsedTime(_progressAt);
                if (_hasEnded || quiet > _stallTimeout || quiet > _idleTimeout && TryRetire()) return;
            }
    }

    private async Task RequestAsync(Stream stream, CancellationToken cancellation)
    {
        var requests = new ArrayBufferWriter<byte>();
        while (await _wake.Reader.ReadAsync(cancellation))
        {
            requests.ResetWrittenCount();
            lock (_lock)
                foreach (var download in _downloads.OrderByDescending(one => one.Request.IsUrgent))
                    AddRequests(download, requests);
            if (requests.WrittenCount > 0) await stream.WriteAsync(requests.WrittenMemory, cancellation);
        }
    }

    private void AddRequests(Download download, ArrayBufferWriter<byte> requests)
    {
        while (download.NextOffset < download.Bytes && _inFlight.Count < MaxRequests)
        {
            var block = new BlockId(download.Request.Piece, download.NextOffset);
            download.NextOffset += PeerWire.BlockBytes;
            // A cancelled download of the same piece may have asked for the block already.
            if (!download.Has(block.Offset) && _inFlight.Add(block))
                PeerWire.WriteRequest(requests, block, download.GetBlockBytes(block.Offset));
        }
    }

    private async Task ReceiveAsync(PeerWire wire, CancellationToken cancellation)
    {
        while (true)
        {
            var message = await wire.ReadAsync(cancellation);
            if (message.Kind is PeerMessageKind.Block or PeerMessageKind.Reject) OnAnswer(message);
            await traffic.OnReceivedAsync(message.Data.Length, cancellation);
        }
    }

    private void OnAnswer(PeerMessage message)
    {
        lock (_lock)
        {
            if (!_inFlight.Remove(message.Block)) throw new InvalidDataException("the block was not requested");
            var download = _downloads.Find(one => one.Request.Piece == message.Block.Piece);
            if (message.Kind == PeerMessageKind.Reject) download?.Done.TrySetResult(null);
            else
            {
                var now = time.GetTimestamp();
                var gap = time.GetElapsedTime(_progressAt, now);
                _blockTime += (gap - _blockTime) / Math.Min(++_blocks, AveragedBlocks);
                _progressAt = now;
                download?.Add(message.Block.Offset, message.Data.Span);
            }
            if (_inFlight.Count <= MaxRequests * 3 / 4) _wake.Writer.TryWrite(true);
        }
    }

    private sealed class Download(PieceRequest request, int bytes, PieceBlockWriter write)
    {
        private readonly byte[] _leaves = new byte[MerkleTree.CountLeaves(bytes) * Hash256.Size];
        private readonly bool[] _received = new bool[MerkleTree.CountLeaves(bytes)];

        public PieceRequest Request => request;

        public int Bytes => bytes;

        public int NextOffset { get; set; }

        /// <summary>The number of blocks that have not arrived.</summary>
        public long Missing { get; private set; } = MerkleTree.CountLeaves(bytes);

        public TaskCompletionSource<byte[]?> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int GetBlockBytes(int offset) => Math.Min(PeerWire.BlockBytes, bytes - offset);

        public bool Has(int offset) => _received[offset / PeerWire.BlockBytes];

        public void Add(int offset, ReadOnlySpan<byte> block)
        {
            if (block.Length != GetBlockBytes(offset)) throw new InvalidDataException("the block has the wrong size");
            if (Done.Task.IsCompleted) return;
            try
            {
                write(offset, block);
            }
            catch (Exception e) when (Disk.IsError(e))
            {
                Done.TrySetException(e);
                return;
            }
            var index = offset / PeerWire.BlockBytes;
            MerkleTree.HashLeaves(block, _leaves.AsSpan(index * Hash256.Size));
            _received[index] = true;
            if (--Missing == 0) Done.TrySetResult(_leaves);
        }
    }
}
