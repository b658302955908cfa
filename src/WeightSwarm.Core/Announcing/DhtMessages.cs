using System.Buffers.Binary;
using System.Net;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Core.Announcing;

/// <summary>A DHT node. The first 64 bits of its id are enough to order millions of nodes.</summary>
public sealed record DhtNode(ulong Id, IPEndPoint Address);

/// <summary>A reply to <c>get_peers</c>.</summary>
/// <param name="Id">The first 64 bits of the sender's id.</param>
/// <param name="Token">The sender's permission to announce; empty if it gave none.</param>
/// <param name="Nodes">The nodes that it knows near the key.</param>
/// <param name="Peers">The peers that it stores for the key.</param>
/// <param name="SeenAs">The address from which it saw the query come (BEP 42); null if it does not say.</param>
public sealed record DhtPeersReply(
    ulong Id, ReadOnlyMemory<byte> Token, ImmutableArray<DhtNode> Nodes, ImmutableArray<IPEndPoint> Peers,
    IPEndPoint? SeenAs);

/// <summary>Encodes the two queries of an announcement (BEP 5, 32 and 33), without the sender's id.</summary>
public static class DhtMessages
{
    private const int IdBytes = 20, IPv4Bytes = 6, IPv6Bytes = 18, MaxNodes = 16, MaxTokenBytes = 64;

    private static readonly BencodeLimits _limits = new(MaxDepth: 8, MaxValues: 512);

    /// <summary>Returns the first 64 bits of a 20-byte key or node id.</summary>
    public static ulong ReadPrefix(ReadOnlySpan<byte> id) => BinaryPrimitives.ReadUInt64BigEndian(id);

    /// <summary>Encodes <c>get_peers</c>. A seed asks only for peers that are not seeds.</summary>
    public static byte[] EncodeGetPeers(ReadOnlySpan<byte> key, bool isSeed)
    {
        var writer = new BencodeWriter().Dictionary().Text("a").Dictionary().Text("info_hash").Bytes(key);
        if (isSeed) writer.Text("noseed").Number(1);
        return writer.End().Text("q").Text("get_peers").End().ToArray();
    }

    /// <summary>Encodes <c>announce_peer</c>.</summary>
    public static byte[] EncodeAnnounce(ReadOnlySpan<byte> key, DhtPort port, bool isSeed, ReadOnlySpan<byte> token)
    {
        var writer = new BencodeWriter().Dictionary().Text("a").Dictionary();
        if (port.IsImplied) writer.Text("implied_port").Number(1);
        writer.Text("info_hash").Bytes(key).Text("port").Number(port.Number);
        if (isSeed) writer.Text("seed").Number(1);
        return writer.Text("token").Bytes(token).End().Text("q").Text("announce_peer").End().ToArray();
    }

    /// <summary>Parses a reply, keeping the addresses of one IP version. Returns null if it is malformed.</summary>
    public static DhtPeersReply? ParsePeersReply(ReadOnlyMemory<byte> message, bool isIPv6)
    {
        if (BencodeDocument.Parse(message, _limits, out _) is not { Root: var root }
            || !root.TryGet("r"u8, out var body)) return null;
        var id = GetString(body, "id"u8);
        if (id.Length != IdBytes) return null;
        var addressBytes = isIPv6 ? IPv6Bytes : IPv4Bytes;
        var (token, seenAs) = (GetString(body, "token"u8), GetString(root, "ip"u8));
        var peers = body.TryGet("values"u8, out var values) ? values.Items : [];
        return new DhtPeersReply(
            ReadPrefix(id.Span), token.Length <= MaxTokenBytes ? token : default,
            [.. ReadNodes(GetString(body, isIPv6 ? "nodes6"u8 : "nodes"u8), IdBytes + addressBytes).Take(MaxNodes)],
            [
                .. peers.Where(peer => peer.Kind == BencodeKind.Text && peer.Span.Length == addressBytes)
                    .Select(peer => ReadAddress(peer.Span)),
            ],
            seenAs.Length == addressBytes ? ReadAddress(seenAs.Span) : null);
    }

    private static ReadOnlyMemory<byte> GetString(BencodeNode dictionary, ReadOnlySpan<byte> key) =>
        dictionary.TryGet(key, out var value) && value.TryGetString(out var bytes) ? bytes : default;

    private static IEnumerable<DhtNode> ReadNodes(ReadOnlyMemory<byte> list, int entryBytes)
    {
        for (; list.Length >= entryBytes; list = list[entryBytes..])
            yield return new DhtNode(ReadPrefix(list.Span), ReadAddress(list.Span[IdBytes..entryBytes]));
    }

    private static IPEndPoint ReadAddress(ReadOnlySpan<byte> compact) =>
        new(new IPAddress(compact[..^2]), BinaryPrimitives.ReadUInt16BigEndian(compact[^2..]));
}
