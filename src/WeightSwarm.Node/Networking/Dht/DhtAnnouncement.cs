using System.Net.Sockets;
using WeightSwarm.Core.Announcing;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Dht;

/// <summary>How this node takes part in the DHT of one IP version.</summary>
/// <param name="Family">The IP version.</param>
/// <param name="Nodes">Its routing table; not empty.</param>
/// <param name="From">The local address to announce; null for any.</param>
internal sealed record DhtRoute(AddressFamily Family, IPEndPoint[] Nodes, IPAddress? From);

/// <summary>The outcome of announcing a key in one IP version.</summary>
/// <param name="Stored">The nodes that confirmed the announcement.</param>
/// <param name="Peers">The other peers that the DHT has for the key.</param>
/// <param name="Cost">What it took.</param>
internal sealed record DhtAnnounceResult(DhtNode[] Stored, IPEndPoint[] Peers, AnnounceCost Cost);

/// <summary>Announces one key in one IP version, through the engine's DHT node. Use each instance once.</summary>
internal sealed class DhtAnnouncement(
    ITorrentEngine engine, Clock clock, OutboundAddressPolicy policy, DhtRoute route, byte[] key, bool isSeed)
{
    private const int StartingNodes = 16;

    // The node id, transaction id, client version and message type that libtorrent adds to a query.
    private const int EnvelopeBytes = 49;

    private readonly HashSet<IPEndPoint> _peers = [];
    private readonly List<IPEndPoint> _seenAs = [];
    private long _bytes;
    private int _asked;

    private bool IsIPv6 => route.Family == AddressFamily.InterNetworkV6;

    private int HeaderBytes => IsIPv6 ? 48 : 28;

    /// <summary>
    /// Announces the key, starting from the nodes that stored it last time. <paramref name="choosePorts"/> gets the
    /// source ports that the DHT nodes saw during the lookup.
    /// </summary>
    public async Task<DhtAnnounceResult> RunAsync(
        Func<IReadOnlyList<int>, DhtPort[]> choosePorts, IEnumerable<DhtNode> remembered,
        CancellationToken cancellation)
    {
        var lookup = new ClosestNodeLookup(
            DhtMessages.ReadPrefix(key), remembered, route.Nodes.Shuffle().Take(StartingNodes), policy.Allows);
        await LookUpAsync(lookup, cancellation);
        var ports = choosePorts(_seenAs.ConvertAll(address => address.Port));
        var closest = lookup.Closest.ToList();
        var confirmed = await Task.WhenAll(closest.Select(one => TellAsync(one.Node, one.Token, ports, cancellation)));
        return new DhtAnnounceResult(
            [.. confirmed.OfType<DhtNode>()], [.. _peers.Where(peer => IsOther(peer, ports)).Shuffle()],
            AnnounceCost.Create(_bytes, _asked, closest.Count));
    }

    private async Task LookUpAsync(ClosestNodeLookup lookup, CancellationToken cancellation)
    {
        var query = DhtMessages.EncodeGetPeers(key, isSeed);
        var waiting = new Dictionary<Task<byte[]?>, IPEndPoint>();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            while (true)
            {
                var nowMs = clock.Now.MonotonicMs;
                foreach (var node in lookup.TakeQueries(nowMs))
                {
                    _asked++;
                    waiting.Add(QueryAsync(node, query, ended.Token), node);
                }
                if (lookup.IsDone(nowMs)) return;
                await WaitAsync(Task.WhenAny(waiting.Keys), lookup.GetDueMs(nowMs)!.Value - nowMs, cancellation);
                foreach (var (task, node) in waiting.Where(one => one.Key.IsCompleted).ToList())
                {
                    waiting.Remove(task);
                    lookup.OnReply(node, Read(await task), clock.Now.MonotonicMs);
                }
            }
        }
        finally
        {
            await ended.CancelAsync();
        }
    }

    private DhtPeersReply? Read(byte[]? message)
    {
        if (message is null || DhtMessages.ParsePeersReply(message, IsIPv6) is not { } reply) return null;
        _peers.UnionWith(reply.Peers);
        if (reply.SeenAs is { } address) _seenAs.Add(address);
        return reply;
    }

    /// <summary>Returns the node if it has confirmed an announcement in time, and otherwise null.</summary>
    private async Task<DhtNode?> TellAsync(
        DhtNode node, ReadOnlyMemory<byte> token, IReadOnlyList<DhtPort> ports, CancellationToken cancellation)
    {
        var replies = ports.Select(
            port => QueryAsync(node.Address, DhtMessages.EncodeAnnounce(key, port, isSeed, token.Span), cancellation));
        return Array.Exists(await Task.WhenAll(replies), reply => reply is not null) ? node : null;
    }

    private async Task<byte[]?> QueryAsync(IPEndPoint node, byte[] query, CancellationToken cancellation)
    {
        Interlocked.Add(ref _bytes, query.Length + EnvelopeBytes + HeaderBytes);
        var reply = await engine.QueryDhtAsync(node, query, route.From, cancellation);
        if (reply is not null) Interlocked.Add(ref _bytes, reply.Length + HeaderBytes);
        return reply;
    }

    private async Task WaitAsync(Task task, long timeoutMs, CancellationToken cancellation)
    {
        await task.WaitAsync(TimeSpan.FromMilliseconds(timeoutMs), clock.Time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
    }

    // The DHT also returns this node's own last announcement.
    private bool IsOther(IPEndPoint peer, IReadOnlyList<DhtPort> ports)
    {
        var own = _seenAs.LastOrDefault();
        var isSelf = peer.Address.Equals(own?.Address)
            && (peer.Port == own.Port || ports.Any(port => port.Number == peer.Port));
        return !isSelf && peer.Port > 0 && policy.Allows(peer.Address);
    }
}
