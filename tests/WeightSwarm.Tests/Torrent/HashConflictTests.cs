using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

/// <summary>Downloads a hybrid torrent without piece layers, as after a magnet link, from a v1 seeder.</summary>
[Trait("takes", "medium")]
public sealed class HashConflictTests : EngineContract<LibtorrentTestFactory>
{
    private const int PieceBytes = 16 * 1024;
    private const byte Unchoke = 1, Bitfield = 5, Request = 6, Piece = 7;

    private readonly TestTorrent _torrent = TestTorrent.Create(
        seed: 1, "model", PieceBytes, ("empty", 0), ("weights", 2 * PieceBytes));

    private bool _corruptsNextPiece;

    // libtorrent 2.0.8 ignores the mismatch of a whole file.
    public HashConflictTests() => Prerequisites.RequirePatchedEngine();

    [Fact]
    public async Task CorruptPiece_DoesNotEndTheDownload()
    {
        _corruptsNextPiece = true;

        Assert.True(await DownloadAsync(WithoutPieceLayers()));

        Assert.False(_corruptsNextPiece);
        Assert.Equal(
            _torrent.Files["weights"], await File.ReadAllBytesAsync(_torrent.GetPath(Folder.Make("to"), "weights")));
    }

    [Fact]
    public async Task InconsistentTorrent_StillFails()
    {
        var metainfo = WithoutPieceLayers();
        metainfo[metainfo.AsSpan().LastIndexOf("pieces root32:"u8) + "pieces root32:".Length] ^= 1;

        var error = await Assert.ThrowsAsync<IOException>(() => DownloadAsync(metainfo));

        Assert.Contains("v1 and v2 hashes", error.Message, StringComparison.Ordinal);
    }

    private byte[] WithoutPieceLayers() =>
        [.. _torrent.Metainfo.AsSpan(.._torrent.Metainfo.AsSpan().LastIndexOf("12:piece layers"u8)), (byte)'e'];

    private async Task<bool> DownloadAsync(byte[] metainfo)
    {
        await using var fetch = await TestFetch.StartAsync(LibtorrentTestFactory.Options with { DiskThreads = 1 });
        var download = new Download(fetch, new() { Metainfo = metainfo, SaveFolder = Folder.Make("to") }).RunAsync();
        var infoHash = Convert.FromHexString(ThirdPartyTorrent.Parse(metainfo, out _)!.InfoHashes[0]);
        await Eventually.True(SeedOnceAsync, TimeSpan.FromMinutes(2), () => "the download is running");
        return await download;

        async Task<bool> SeedOnceAsync()
        {
            try
            {
                using var client = new TcpClient();
                await client.ConnectAsync(IPAddress.Loopback, fetch.Engine.ListenPort);
                await SeedAsync(client.GetStream(), infoHash);
            }
            catch (IOException)
            {
                // The engine closes the connection when it checks, stops or finishes the torrent.
            }
            return download.IsCompleted;
        }
    }

    private async Task SeedAsync(NetworkStream stream, byte[] infoHash)
    {
        byte[] handshake =
            [19, .. "BitTorrent protocol"u8, .. new byte[8], .. infoHash, .. "test"u8, .. Guid.NewGuid().ToByteArray()];
        await stream.WriteAsync(handshake);
        await stream.ReadExactlyAsync(handshake);
        await stream.WriteAsync(Frame([Bitfield, 0b1100_0000]));
        await stream.WriteAsync(Frame([Unchoke]));
        while (true)
        {
            var reply = await ReadRequestAndBuildReplyAsync(stream);
            if (_corruptsNextPiece)
            {
                // The intact piece must arrive before the corrupt one gets this seeder banned.
                reply[^1] ^= 1;
                reply = [.. reply, .. await ReadRequestAndBuildReplyAsync(stream)];
                _corruptsNextPiece = false;
            }
            await stream.WriteAsync(reply);
        }
    }

    private async Task<byte[]> ReadRequestAndBuildReplyAsync(NetworkStream stream)
    {
        while (true)
        {
            var length = new byte[4];
            await stream.ReadExactlyAsync(length);
            var message = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await stream.ReadExactlyAsync(message);
            if (message is [Request, _, _, _, var piece, ..])
                return Frame([Piece, .. message[1..9], .. _torrent.PieceBytes(piece).Span]);
        }
    }

    private static byte[] Frame(byte[] message) =>
        [0, 0, (byte)(message.Length >> 8), (byte)message.Length, .. message];

    private sealed class Download(TorrentFetch fetch, TorrentSpec spec)
        : TorrentDownloadLoop(fetch, new Clock(TimeProvider.System))
    {
        protected override TimeSpan PollInterval => TimeSpan.FromMilliseconds(50);

        protected override VerifiedPieceFile? SavedPieces => null;

        public Task<bool> RunAsync() => RunAsync(TimeSpan.FromSeconds(60), CancellationToken.None);

        protected override Task<TorrentSpec> CreateSpecAsync(CancellationToken cancellation) => Task.FromResult(spec);

        protected override async Task<bool> OnStatusAsync(
            string key, TorrentStatus status, CancellationToken cancellation)
        {
            if (IsComplete(status)) await Engine.FlushAsync(key, cancellation);
            return IsComplete(status);
        }

        protected override Exception CreateError(TorrentFileError error) => new IOException(error.Message);
    }
}
