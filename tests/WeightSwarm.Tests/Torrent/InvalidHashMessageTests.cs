using System.Buffers.Binary;
using System.Net.Sockets;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Torrent;

/// <summary>Sends the engine BEP 52 hash messages that only the patched libtorrent validates.</summary>
[Trait("takes", "medium")]
public sealed class InvalidHashMessageTests : EngineContract<LibtorrentTestFactory>
{
    private const byte HashRequest = 21, Hashes = 22, HashReject = 23;
    private const int BlockLayer = 0, PieceLayer = 1;

    public InvalidHashMessageTests() => Prerequisites.RequirePatchedEngine();

    // The last file has eight pieces.
    private byte[] Root => Torrent.Metainfo.AsSpan(
        Torrent.Metainfo.AsSpan().LastIndexOf("pieces root32:"u8) + "pieces root32:".Length, 32).ToArray();

    [Fact]
    public async Task Hashes_ForPadding_CloseTheConnection()
    {
        var seeder = await StartSeederAsync();

        var reply = await ExchangeAsync(seeder, CreateMessage(Hashes, new byte[32], BlockLayer, count: 2));

        Assert.Null(reply);
        await AssertServesAsync(seeder);
    }

    [Fact]
    public async Task HashRequest_ForPadding_IsRejected()
    {
        var seeder = await StartSeederAsync();

        var reply = await ExchangeAsync(seeder, CreateMessage(HashRequest, new byte[32], BlockLayer, count: 2));

        Assert.Equal(HashReject, reply);
        await AssertServesAsync(seeder);
    }

    [Fact]
    public async Task Hashes_OfZeros_DoNotDamageTheTree()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher"));

        await ExchangeAsync(leecher,
        [
            .. CreateMessage(Hashes, Root, BlockLayer, count: 1),
            .. CreateMessage(HashRequest, Root, PieceLayer, count: 8),
        ]);

        await leecher.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        await leecher.WaitForPiecesAsync(Torrent.Key, Torrent.Pieces);
    }

    // The range starts at the file's first hash. Any hashes are zero, and a single one comes with its sibling.
    private static byte[] CreateMessage(byte kind, byte[] root, int layer, int count)
    {
        var message = new byte[53 + (kind == Hashes ? 32 * Math.Max(2, count) : 0)];
        BinaryPrimitives.WriteInt32BigEndian(message, message.Length - 4);
        message[4] = kind;
        root.CopyTo(message, 5);
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(37), layer);
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(45), count);
        return message;
    }

    private async Task AssertServesAsync(EngineProbe seeder) =>
        Assert.Equal(Hashes, await ExchangeAsync(seeder, CreateMessage(HashRequest, Root, PieceLayer, count: 8)));

    // Returns the kind of the first reply about hashes, or null if the engine closes the connection.
    private async Task<byte?> ExchangeAsync(EngineProbe engine, byte[] messages)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(40));
        using var client = new TcpClient();
        await client.ConnectAsync(engine.Address, timeout.Token);
        var stream = client.GetStream();
        byte[] handshake =
        [
            19, .. "BitTorrent protocol"u8, .. new byte[8], .. Convert.FromHexString(Torrent.Key[..40]),
            .. "test"u8, .. Guid.NewGuid().ToByteArray(),
        ];
        await stream.WriteAsync(handshake, timeout.Token);
        await stream.ReadExactlyAsync(handshake, timeout.Token);
        await stream.WriteAsync(messages, timeout.Token);
        try
        {
            var length = new byte[4];
            while (true)
            {
                await stream.ReadExactlyAsync(length, timeout.Token);
                var reply = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
                await stream.ReadExactlyAsync(reply, timeout.Token);
                if (reply is [Hashes or HashReject, ..]) return reply[0];
            }
        }
        catch (IOException)
        {
            return null;
        }
    }
}
