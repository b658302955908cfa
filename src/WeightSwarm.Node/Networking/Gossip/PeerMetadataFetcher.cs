using System.Collections.Concurrent;
using Google.Protobuf;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Gets manifests and .torrent files by hash: from the local store, or else from each peer in turn until one returns
/// complete content with the right hash.
/// </summary>
public sealed class PeerMetadataFetcher(
    ContentAddressedStore store, PeerMetadataServer server, GossipStreamTable streams, IPeerConnector connector)
{
    private static readonly TimeSpan _partTimeout = TimeSpan.FromSeconds(10), _sessionTimeout = TimeSpan.FromSeconds(5);

    // Responses identify the content, not the requester, so requests for one hash must be serialised.
    private readonly ConcurrentDictionary<Hash256, Task> _pendingFetches = new();

    /// <summary>
    /// Returns the content with this SHA-256 and saves it in the store; null if no reachable peer has it. The
    /// <paramref name="holders"/> are dialled if no connected peer has it. Content larger than
    /// <paramref name="maxBytes"/> is not downloaded, and content that <paramref name="isValid"/> rejects is not
    /// stored.
    /// </summary>
    internal async Task<byte[]?> GetAsync(
        Hash256 hash, long maxBytes, IReadOnlyList<NodeId> holders, CancellationToken cancellation,
        Func<byte[], bool>? isValid = null)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (store.GetSize(hash) is null && _pendingFetches.GetOrAdd(hash, turn.Task) is var first
            && first != turn.Task)
            await first.WaitAsync(cancellation);
        try
        {
            return await ReadOrFetchAsync(hash, maxBytes, holders, isValid, cancellation);
        }
        finally
        {
            _pendingFetches.TryRemove(KeyValuePair.Create(hash, turn.Task));
            turn.SetResult();
        }
    }

    private async Task<byte[]?> ReadOrFetchAsync(
        Hash256 hash, long maxBytes, IReadOnlyList<NodeId> holders, Func<byte[], bool>? isValid,
        CancellationToken cancellation)
    {
        if (store.Read(hash).Bytes is { } local) return isValid?.Invoke(local) != false ? local : null;
        var connected = streams.Peers;
        foreach (var peer in connected.OrderByDescending(holders.Contains).Union(holders))
        {
            if (!connected.Contains(peer) && !await connector.ConnectAsync(peer, _sessionTimeout, cancellation)
                || await FetchFromPeerAsync(peer, hash, maxBytes, cancellation) is not { } bytes) continue;
            if (isValid?.Invoke(bytes) == false) return null;
            store.Put(bytes);
            return bytes;
        }
        return null;
    }

    private async Task<byte[]?> FetchFromPeerAsync(
        NodeId peer, Hash256 hash, long maxBytes, CancellationToken cancellation)
    {
        byte[]? content = null;
        for (long offset = 0; content is null || offset < content.Length;)
        {
            var part = await RequestPartAsync(peer, hash, offset, cancellation);
            if (part is null || part.Total == 0 || part.Total > (ulong)maxBytes || part.Data.IsEmpty) return null;
            content ??= new byte[part.Total];
            if ((long)part.Total != content.Length || offset + part.Data.Length > content.Length) return null;
            part.Data.Span.CopyTo(content.AsSpan((int)offset));
            offset += part.Data.Length;
        }
        return Hash256.Compute(content) == hash ? content : null;
    }

    private async Task<ContentPart?> RequestPartAsync(
        NodeId peer, Hash256 hash, long offset, CancellationToken cancellation)
    {
        await streams.WaitToRequestAsync(peer, cancellation);
        var response = server.WaitAsync(peer, hash, offset, _partTimeout, cancellation);
        var get = new ContentGet { Hash = ByteString.CopyFrom(hash.ToArray()), Offset = (ulong)offset };
        return streams.SendTo(peer, new Frame { ContentGet = get }) ? await response : null;
    }
}
