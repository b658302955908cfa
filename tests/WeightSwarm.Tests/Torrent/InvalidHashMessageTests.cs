using System.Buffers.Binary;
using System.Net.Sockets;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Torrent;

/// <summary>Sends the engine BEP 52 hash messages that only the patched libtorrent validates.</summary>
[Trait("takes", "medium")]
public sealed class InvalidHashMessageTests : EngineContract<LibtorrentTestFactory>
{
    private const byte Have = 4, HashRequest = 21, Hashes = 22, HashReject = 23;
    private const int BlockLayer = 0, PieceLayer = 1, HeaderLength = 53;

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

    [Fact]
    public async Task UnrequestedHashes_AreIgnored()
    {
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher"));
        // If the engine looked at these wrong hashes, it would close the connection.
        var wrong = CreateMessage(Hashes, Root, PieceLayer, count: 8);
        wrong.AsSpan(HeaderLength).Fill(1);

        var reply = await ExchangeAsync(leecher, [.. wrong, .. CreateMessage(HashRequest, Root, PieceLayer, count: 8)]);

        Assert.Equal(Hashes, reply);
    }

    [Fact]
    public async Task RequestedHashes_OfZeros_CloseTheConnection()
    {
        // Piece hashes are requested 512 at a time, so the last one of this file is requested alone.
        var torrent = TestTorrent.Create(1, "model", 1 << 15, ("a", 513 << 15), ("b", 1));
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(
            Spec("leecher") with { Metainfo = MerkleTreeMemoryTests.RemovePieceLayers(torrent.Metainfo) });
        byte[] hasPiece512 = [0, 0, 0, 5, Have, 0, 0, 2, 0];

        Assert.Null(await ExchangeAsync(leecher, hasPiece512, torrent.Key));
    }

    // Answers a request for one hash, and then makes a request to which any open connection gets a reply.
    private static byte[] AnswerWithZeros(byte[] request)
    {
        var proofLayers = BinaryPrimitives.ReadInt32BigEndian(request.AsSpan(request.Length - 4));
        byte[] answer = [0, 0, 0, 0, Hashes, .. request.AsSpan(1), .. new byte[32 * (proofLayers + 2)]];
        BinaryPrimitives.WriteInt32BigEndian(answer, answer.Length - 4);
        return [.. answer, .. CreateMessage(HashRequest, request[1..33], PieceLayer, count: 8)];
    }

    // The range starts at the file's first hash. Any hashes are zero, and a single one comes with its sibling.
    private static byte[] CreateMessage(byte kind, byte[] root, int layer, int count)
    {
        var message = new byte[HeaderLength + (kind == Hashes ? 32 * Math.Max(2, count) : 0)];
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
    private async Task<byte?> ExchangeAsync(EngineProbe engine, byte[] messages, string? key = null)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(40));
        using var client = new TcpClient();
        await client.ConnectAsync(engine.Address, timeout.Token);
        var stream = client.GetStream();
        byte[] handshake =
        [
            19, .. "BitTorrent protocol"u8, .. new byte[8], .. Convert.FromHexString((key ?? Torrent.Key)[..40]),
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
                if (reply is [HashRequest, ..]) await stream.WriteAsync(AnswerWithZeros(reply), timeout.Token);
            }
        }
        catch (IOException)
        {
            return null;
        }
    }
}
