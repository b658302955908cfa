using System.Collections.Concurrent;
using Google.Protobuf;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Which of the owner's limits apply to a fetch.</summary>
internal enum FetchLimits
{
    /// <summary>None, for the metadata that describes a model.</summary>
    None,

    /// <summary>The rate limits, for attached files that the owner's own command needs.</summary>
    Rate,

    /// <summary>The rate limits and the pause, for all other attached files.</summary>
    RateAndPause,
}

/// <summary>Gets metadata and attached files by hash, from the local store or else from peers.</summary>
public sealed class PeerMetadataFetcher(
    ContentAddressedStore store, PeerMetadataServer server, GossipStreamTable streams, IPeerConnector connector,
    AttachedFileGate gate, AttachedFileThrottle throttle)
{
    // After this many chunks that a peer's rate limit has shortened, the next peer may be faster.
    private const int ShortChunksPerTurn = 8;

    // The first chunk tells the size, on which it depends whether a paused node may fetch the rest.
    private const int FirstChunkBytes = 4096;

    private static readonly TimeSpan _partTimeout = TimeSpan.FromSeconds(10), _sessionTimeout = TimeSpan.FromSeconds(5);

    // Responses identify the content, not the requester, so requests for one hash must be serialised.
    private readonly ConcurrentDictionary<Hash256, Task> _pendingFetches = new();
    private readonly ConcurrentDictionary<Hash256, Download> _downloads = new();

    /// <summary>Returns how many bytes of a running fetch have arrived; 0 if none is running.</summary>
    internal int GetReceivedBytes(Hash256 hash) => _downloads.TryGetValue(hash, out var running) ? running.Offset : 0;

    /// <summary>
    /// Returns the content with this SHA-256 and saves it in the store; null if no reachable peer has it. The
    /// <paramref name="holders"/> are dialled if no connected peer has it. Content larger than
    /// <paramref name="maxBytes"/> is not downloaded, and content that <paramref name="isValid"/> rejects is not
    /// stored.
    /// </summary>
    /// <exception cref="TransferPausedException">A pause prevents a fetch that has limits.</exception>
    internal async Task<byte[]?> GetAsync(
        Hash256 hash, long maxBytes, IReadOnlyList<NodeId> holders, CancellationToken cancellation,
        Func<byte[], bool>? isValid = null, FetchLimits limits = FetchLimits.None)
    {
        var download = new Download(hash, maxBytes, limits);
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (store.GetSize(hash) is null && _pendingFetches.GetOrAdd(hash, turn.Task) is var first
            && first != turn.Task)
            await first.WaitAsync(cancellation);
        try
        {
            if (store.Read(hash).Bytes is { } local) return isValid?.Invoke(local) != false ? local : null;
            _downloads[hash] = download;
            var bytes = await FetchAsync(download, holders, cancellation);
            if (bytes is null || isValid?.Invoke(bytes) == false) return null;
            store.Put(bytes);
            return bytes;
        }
        finally
        {
            _downloads.TryRemove(KeyValuePair.Create(hash, download));
            _pendingFetches.TryRemove(KeyValuePair.Create(hash, turn.Task));
            turn.SetResult();
        }
    }

    private async Task<byte[]?> FetchAsync(
        Download download, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        var peers = streams.Peers.OrderByDescending(holders.Contains).Union(holders).ToList();
        if (await FetchInTurnsAsync(download, peers, cancellation) is { } bytes) return bytes;
        if (download.MayBeFalse)
        {
            // If several peers contributed, any of them may be at fault.
            if (download.Sources.Count == 1) peers.RemoveAll(download.Sources.Contains);
            foreach (var peer in peers)
            {
                download.Restart();
                if (await FetchInTurnsAsync(download, [peer], cancellation) is { } whole) return whole;
            }
        }
        if (download.Limits == FetchLimits.None || download.PausedPeer is not { } paused) return null;
        throw new TransferPausedException($"node {paused.ShortId} is paused or at its monthly cap");
    }

    /// <summary>
    /// Has each peer continue where the last one stopped, for as long as any makes progress. A slow transfer therefore
    /// also survives the loss of its connection.
    /// </summary>
    private async Task<byte[]?> FetchInTurnsAsync(Download download, List<NodeId> peers, CancellationToken cancellation)
    {
        var turns = new Queue<NodeId>(peers);
        while (turns.TryDequeue(out var peer))
        {
            var before = download.Offset;
            if (streams.Peers.Contains(peer) || await connector.ConnectAsync(peer, _sessionTimeout, cancellation))
                await TakeTurnAsync(download, peer, cancellation);
            if (download.IsComplete) return download.Verify();
            if (download.Offset > before) turns.Enqueue(peer);
        }
        return null;
    }

    private async Task TakeTurnAsync(Download download, NodeId peer, CancellationToken cancellation)
    {
        var isLimited = download.Limits != FetchLimits.None;
        for (var shortChunks = 0; !download.IsComplete && shortChunks < ShortChunksPerTurn;)
        {
            var wanted = PeerMetadataServer.PartBytes;
            if (isLimited) wanted = Math.Min(download.Offset == 0 ? FirstChunkBytes : wanted, throttle.MaxRequestBytes);
            var onMoved = Admit(download, wanted);
            var part = await RequestPartAsync(peer, download, wanted, cancellation);
            onMoved?.Invoke(part?.Data.Length ?? 0);
            if (part is null) return;
            if (isLimited) await throttle.OnReceivedAsync(part.Data.Length, cancellation);
            if (!download.TryAppend(peer, part)) return;
            if (part.Data.Length < wanted) shortChunks++;
        }
    }

    private Action<int>? Admit(Download download, int bytes) => download.Limits != FetchLimits.RateAndPause ? null
        : gate.TryAdmit(download.TotalBytes, bytes) ?? throw new TransferPausedException("this node is paused");

    private async Task<ContentPart?> RequestPartAsync(
        NodeId peer, Download download, int maxBytes, CancellationToken cancellation)
    {
        await streams.WaitToRequestAsync(peer, cancellation);
        var response = server.WaitAsync(peer, download.Hash, download.Offset, _partTimeout, cancellation);
        var get = new ContentGet
        {
            Hash = ByteString.CopyFrom(download.Hash.ToArray()),
            Offset = (ulong)download.Offset,
            MaxBytes = (uint)maxBytes,
        };
        return streams.SendTo(peer, new Frame { ContentGet = get }) ? await response : null;
    }

    /// <summary>The part of a content that has arrived.</summary>
    private sealed class Download(Hash256 hash, long maxBytes, FetchLimits limits)
    {
        private byte[]? _content;

        public Hash256 Hash => hash;

        public FetchLimits Limits => limits;

        public int Offset { get; private set; }

        /// <summary>0 until the first chunk has arrived.</summary>
        public int TotalBytes => _content?.Length ?? 0;

        public bool IsComplete => Offset == _content?.Length;

        /// <summary>Whether the hash was wrong, or peers disagreed about the size.</summary>
        public bool MayBeFalse { get; private set; }

        public HashSet<NodeId> Sources { get; } = [];

        public NodeId? PausedPeer { get; private set; }

        public void Restart() => (_content, Offset) = (null, 0);

        public bool TryAppend(NodeId peer, ContentPart part)
        {
            if (part.Paused) PausedPeer = peer;
            // A peer also has nothing to send if another has led the download beyond the true size.
            else if (_content is not null && part.Total != (ulong)_content.Length) MayBeFalse = true;
            var fits = part.Total <= (ulong)maxBytes && (ulong)(Offset + part.Data.Length) <= part.Total;
            if (!fits || part.Data.IsEmpty) return false;
            _content ??= new byte[part.Total];
            if (part.Total != (ulong)_content.Length) return false;
            part.Data.Span.CopyTo(_content.AsSpan(Offset));
            Offset += part.Data.Length;
            Sources.Add(peer);
            return true;
        }

        public byte[]? Verify()
        {
            if (Hash256.Compute(_content) == hash) return _content;
            MayBeFalse = true;
            return null;
        }
    }
}
