using System.Collections.Concurrent;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Gets manifests and .torrent files by hash: from the local store, or else from each peer in turn until one returns
/// complete content with the right hash.
/// </summary>
internal sealed class ContentFetcher(ContentStore store, ContentServer parts, SessionTable sessions, SwarmInbox inbox)
{
    private static readonly TimeSpan PartWait = TimeSpan.FromSeconds(10), SessionWait = TimeSpan.FromSeconds(5);

    // Responses identify the content, not the requester, so requests for one hash must be serialised.
    private readonly ConcurrentDictionary<Hash256, Task> _turns = new();

    /// <summary>Returns the content and saves it in the store; null if no reachable peer has it.</summary>
    /// <param name="hash">SHA-256 of the content.</param>
    /// <param name="mostBytes">Larger content is rejected before it is downloaded.</param>
    /// <param name="holders">Nodes expected to have the content; dialled if no connected peer has it.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <param name="isSound">Optional validation in addition to the hash check. Rejected content is not stored.</param>
    public async Task<byte[]?> GetAsync(
        Hash256 hash, long mostBytes, IReadOnlyList<NodeId> holders, CancellationToken cancellation,
        Func<byte[], bool>? isSound = null)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (store.SizeOf(hash) is null && _turns.GetOrAdd(hash, turn.Task) is var first && first != turn.Task)
            await first.WaitAsync(cancellation);
        try
        {
            return await ReadOrAskAsync(hash, mostBytes, holders, isSound, cancellation);
        }
        finally
        {
            _turns.TryRemove(KeyValuePair.Create(hash, turn.Task));
            turn.SetResult();
        }
    }

    private async Task<byte[]?> ReadOrAskAsync(
        Hash256 hash, long mostBytes, IReadOnlyList<NodeId> holders, Func<byte[], bool>? isSound,
        CancellationToken cancellation)
    {
        if (store.Read(hash).Bytes is { } here) return isSound?.Invoke(here) != false ? here : null;
        var connected = sessions.Peers;
        foreach (var peer in connected.OrderByDescending(holders.Contains))
            if (await FromPeerAsync(peer, hash, mostBytes, cancellation) is { } bytes)
                return isSound?.Invoke(bytes) != false ? Keep(hash, bytes) : null;
        foreach (var holder in holders.Except(connected))
            if (await ConnectAsync(holder, cancellation) &&
                await FromPeerAsync(holder, hash, mostBytes, cancellation) is { } bytes)
                return isSound?.Invoke(bytes) != false ? Keep(hash, bytes) : null;
        return null;
    }

    private byte[] Keep(Hash256 hash, byte[] bytes)
    {
        store.Put(bytes);
        return store.Read(hash).Bytes ?? bytes;
    }

    private async Task<byte[]?> FromPeerAsync(NodeId peer, Hash256 hash, long mostBytes, CancellationToken cancellation)
    {
        byte[]? content = null;
        for (long offset = 0; content is null || offset < content.Length;)
        {
            var part = await AskAsync(peer, hash, offset, cancellation);
            if (part is null || part.Total == 0 || part.Total > (ulong)mostBytes || part.Data.IsEmpty) return null;
            content ??= new byte[part.Total];
            if ((long)part.Total != content.Length || offset + part.Data.Length > content.Length) return null;
            part.Data.Span.CopyTo(content.AsSpan((int)offset));
            offset += part.Data.Length;
        }
        return Hash256.Of(content) == hash ? content : null;
    }

    private async Task<ContentPart?> AskAsync(NodeId peer, Hash256 hash, long offset, CancellationToken cancellation)
    {
        var answer = parts.WaitAsync(hash, offset, PartWait, cancellation);
        var get = new ContentGet { Hash = ByteString.CopyFrom(hash.ToArray()), Offset = (ulong)offset };
        return sessions.SendTo(peer, new Frame { ContentGet = get }) > 0 ? await answer : null;
    }

    private async Task<bool> ConnectAsync(NodeId peer, CancellationToken cancellation)
    {
        var addresses = await inbox.AskAsync(core => PeerAddresses.Of(core, peer), cancellation);
        foreach (var address in addresses) sessions.Dial(address, peer);
        return addresses.Count > 0 && await Eventually(() => sessions.Peers.Contains(peer), cancellation);
    }

    private static async Task<bool> Eventually(Func<bool> condition, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var waited = TimeSpan.Zero; waited < SessionWait; waited += timer.Period)
        {
            if (condition()) return true;
            await timer.WaitForNextTickAsync(cancellation);
        }
        return condition();
    }
}
