using System.Collections.Concurrent;
using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;
using RecordKind = WeightSwarm.Core.Protocol.Records.RecordKind;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Transfers manifests and .torrent files by hash, in chunks over the gossip streams. Serves peers' requests, and
/// passes incoming chunks to the tasks waiting for them.
/// </summary>
public sealed class PeerMetadataServer(NodeStore store, SwarmHandle swarm)
{
    internal const int PartBytes = 128 * 1024;

    private const int CachedContents = 8;

    private readonly ConcurrentDictionary<ChunkRequest, TaskCompletionSource<ContentPart>> _waiting = [];
    private readonly Lock _lock = new();
    private readonly List<(Hash256 Hash, byte[] Bytes)> _recent = [];

    private readonly record struct ChunkRequest(NodeId Peer, Hash256 Hash, long Offset);

    /// <summary>Serves a peer's chunk request on a pool thread, since it may read and hash a whole file.</summary>
    internal void Serve(ContentGet get, Action<Frame> send)
    {
        if (!Hash256.TryRead(get.Hash.Span, out var hash)) return;
        _ = Task.Run(async () =>
        {
            var entries = store.Entries.Snapshot.Values;
            var isOffered = store.Content.GetSize(hash) is not null
                && await swarm.QueryAsync(core => IsOffered(core, entries, hash), CancellationToken.None);
            send(new Frame { ContentPart = CreatePart(hash, (long)Math.Min(get.Offset, long.MaxValue), isOffered) });
        });
    }

    /// <summary>
    /// Passes a chunk to the task that requested it from this peer. Returns false, dropping it, if there is none.
    /// </summary>
    internal bool TryDeliver(NodeId peer, ContentPart part) =>
        Hash256.TryRead(part.Hash.Span, out var hash) &&
        _waiting.TryRemove(new(peer, hash, (long)part.Offset), out var waiter) && waiter.TrySetResult(part);

    /// <summary>Waits for a chunk that was requested from a peer; null on timeout.</summary>
    /// <remarks>After a cancellation the reply is still expected, so that the peer is not penalised for it.</remarks>
    internal Task<ContentPart?> WaitAsync(
        NodeId peer, Hash256 hash, long offset, TimeSpan timeout, CancellationToken cancellation) =>
        ExpectAsync(new ChunkRequest(peer, hash, offset), timeout).WaitAsync(cancellation);

    private async Task<ContentPart?> ExpectAsync(ChunkRequest request, TimeSpan timeout)
    {
        var waiter = _waiting[request] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            return await waiter.Task.WaitAsync(timeout);
        }
        catch (TimeoutException)
        {
            // A later request for the same chunk may have replaced this waiter.
            _waiting.TryRemove(KeyValuePair.Create(request, waiter));
            return null;
        }
    }

    /// <summary>
    /// Whether the file belongs to a model of the current network. Other files are not served, because they may come
    /// from a private network that this node was in before.
    /// </summary>
    private static bool IsOffered(SwarmCore? core, IEnumerable<CatalogueEntry> local, Hash256 hash)
    {
        if (core?.View is not { } view) return false;
        if (view.Models.Any(model => RefersToHash(model.Entry))) return true;
        return local.Where(RefersToHash).Any(entry => core.FindWithdrawal(entry.ModelId) is (_, false)
            || core.FindRecord(RecordKey.Create(core.Self, RecordKind.Proposal, entry.ModelId.ToArray())) is not null);

        bool RefersToHash(CatalogueEntry entry) =>
            entry.ManifestHash == hash || entry.MetainfoHash == hash || entry.ProofHash == hash;
    }

    private ContentPart CreatePart(Hash256 hash, long offset, bool isOffered)
    {
        var part = new ContentPart { Hash = ByteString.CopyFrom(hash.ToArray()), Offset = (ulong)offset };
        if (!isOffered || Read(hash) is not { } bytes || offset >= bytes.Length) return part;
        part.Total = (ulong)bytes.Length;
        part.Data = ByteString.CopyFrom(bytes.AsSpan((int)offset, (int)Math.Min(PartBytes, bytes.Length - offset)));
        return part;
    }

    private byte[]? Read(Hash256 hash)
    {
        lock (_lock)
            if (_recent.Find(c => c.Hash == hash).Bytes is { } cached)
                return cached;
        if (store.Content.Read(hash).Bytes is not { } bytes) return null;
        lock (_lock)
        {
            _recent.Add((hash, bytes));
            if (_recent.Count > CachedContents) _recent.RemoveAt(0);
        }
        return bytes;
    }
}
