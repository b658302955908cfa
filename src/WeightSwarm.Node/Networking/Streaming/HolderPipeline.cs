using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Streaming;

/// <summary>A request for a block that a holder has not answered yet.</summary>
internal sealed class BlockRequest(PieceDownload download, int offset, long sentAt)
{
    public PieceDownload Download => download;

    public BlockId Block => new(download.Piece, offset);

    /// <summary>A timestamp of the <see cref="TimeProvider"/>.</summary>
    public long SentAt => sentAt;

    /// <summary>Whether the block has since been requested from another holder.</summary>
    public bool IsRepeated { get; set; }

    /// <summary>Whether the holder was asked to reject the request, unless it has started to send the block.</summary>
    public bool IsCancelled { get; set; }
}

/// <summary>One holder's requests in flight and its measured speed. The <see cref="BlockQueue"/> locks it.</summary>
internal sealed class HolderPipeline(NodeId id, TimeProvider time)
{
    // libtorrent's older versions drop requests beyond 500.
    private const int MinInFlight = 2, MaxInFlight = 480;
    private const int AveragedBlocks = 8, OverdueFactor = 3;

    // A new visitor's first block waits this long behind those that are already requested.
    private static readonly TimeSpan _queueTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _jitter = TimeSpan.FromMilliseconds(100);

    private readonly Queue<long> _arrivals = new();
    private TimeSpan? _latency;

    public NodeId Id => id;

    public Dictionary<BlockId, BlockRequest> InFlight { get; } = [];

    /// <summary>Set when there may be something to request.</summary>
    public WakeSignal Wake { get; } = new();

    public bool IsConnected { get; set; }

    /// <summary>Whether a connection has failed, and no block has arrived since.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Whether the last request for block hashes failed.</summary>
    public bool LacksLeaves { get; set; }

    /// <summary>The age at which another holder's request is worth repeating to this one.</summary>
    public TimeSpan OverdueAge => OverdueFactor * (_latency ?? _queueTime) + _jitter;

    /// <summary>Returns the number of requests to keep in flight, which grows with the holder's speed.</summary>
    public int GetWindow()
    {
        while (_arrivals.TryPeek(out var oldest) && time.GetElapsedTime(oldest) > _queueTime) _arrivals.Dequeue();
        return Math.Min(MinInFlight + _arrivals.Count, MaxInFlight);
    }

    public void OnArrived(BlockRequest request)
    {
        var latency = time.GetElapsedTime(request.SentAt);
        _latency = _latency is { } average ? average + (latency - average) / AveragedBlocks : latency;
        _arrivals.Enqueue(time.GetTimestamp());
        HasFailed = false;
    }
}
