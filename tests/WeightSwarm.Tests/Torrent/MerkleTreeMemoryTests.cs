using System.Globalization;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

/// <summary>Tests the patches that keep libtorrent's Merkle trees small.</summary>
[Trait("takes", "medium")]
[Collection(MemoryMeasuringTests.Name)]
public sealed class MerkleTreeMemoryTests : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly EngineProbe _source = StartEngine(), _node = StartEngine();

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        await _source.DisposeAsync();
        _folder.Delete();
    }

    /// <summary>libtorrent alone takes 268 MB for each of these files. A magnet link has no piece layers.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Download_OfHugeFiles_NeedsLittleMemory(bool hasPieceLayers)
    {
        Prerequisites.RequirePatchedEngine();
        var model = new SparseModel("huge", [35L << 30, 35L << 30, 35L << 30], 1 << 30);
        var (pieces, torrent) = (model.Entry.Pieces, model.Torrent);
        model.WriteFiles(_folder.Make("source"));
        await SeedAsync(torrent, pieces);
        var wanted = new byte[pieces];
        wanted[0] = 1;
        if (hasPieceLayers) wanted[pieces / 2] = wanted[^1] = 1;
        else torrent = RemovePieceLayers(torrent);
        ResetPeakMemory();
        var before = ReadPeakMegabytes();

        await _node.WaitForPiecesAsync(await FetchAsync(torrent, wanted), hasPieceLayers ? 3 : 1);

        Assert.InRange(ReadPeakMegabytes(), 1, before + 100);
    }

    [Fact]
    public async Task Download_WhoseTreesAreTrimmedMeanwhile_StillVerifiesEveryPiece()
    {
        var torrent = TestTorrent.Create(1, "model", 1 << 20, ("a", 35_000_001), ("b", 2_500_000), ("c", 40_000));
        torrent.WriteTo(_folder.Make("source"));
        await SeedAsync(torrent.Metainfo, verifiedPieces: 0);
        torrent.Corrupt(_folder.Make("source"), piece: 7);
        await _node.Engine.SetLimitsAsync(0, 12_000_000, default);
        var wanted = Enumerable.Repeat((byte)1, torrent.Pieces).ToArray();
        wanted[7] = 0;

        await _node.WaitForPiecesAsync(await FetchAsync(torrent.Metainfo, wanted), torrent.Pieces - 1);
        wanted[7] = 1;
        await _node.Engine.SetPiecePrioritiesAsync(torrent.Key, wanted, default);
        await _node.Engine.ConnectPeerAsync(torrent.Key, _source.Address, default);

        Assert.Equal(7, (await _node.WaitForAsync<PieceHashFailed>("the corrupt piece")).Piece);
        Assert.DoesNotContain(7, _node.Verified(torrent.Key));

        // The source has rebuilt its piece layers from block hashes. It would be dropped for sending wrong ones.
        await _node.Engine.RemoveAsync(torrent.Key, default);
        Directory.Delete(_folder.Make("node"), recursive: true);
        await FetchAsync(RemovePieceLayers(torrent.Metainfo), [1, .. new byte[torrent.Pieces - 1]]);
        await _node.WaitForAsync("piece 0", _ => _node.Verified(torrent.Key).Count == torrent.Pieces ? this : null);
    }

    internal static byte[] RemovePieceLayers(byte[] torrent) =>
        [.. torrent.AsSpan(0, torrent.AsSpan().IndexOf("12:piece layers"u8)), (byte)'e'];

    private static void ResetPeakMemory() => File.WriteAllText("/proc/self/clear_refs", "5");

    private static long ReadPeakMegabytes() => long.Parse(
        File.ReadLines("/proc/self/status").First(line => line.StartsWith("VmHWM:", StringComparison.Ordinal))[6..^2],
        CultureInfo.InvariantCulture) / 1000;

    private Task<string> SeedAsync(byte[] torrent, int verifiedPieces) => _source.AddAndCheckAsync(new TorrentSpec
    {
        Metainfo = torrent,
        SaveFolder = _folder.Make("source"),
        VerifiedPieces = [.. Enumerable.Repeat(true, verifiedPieces)],
    });

    private async Task<string> FetchAsync(byte[] torrent, byte[] wanted)
    {
        var key = await _node.AddAndCheckAsync(
            new TorrentSpec { Metainfo = torrent, SaveFolder = _folder.Make("node"), PiecePriorities = wanted });
        await _node.Engine.ConnectPeerAsync(key, _source.Address, default);
        return key;
    }

    // With more threads, libtorrent may reject piece hashes that arrive during a download.
    private static EngineProbe StartEngine() =>
        new(LibtorrentEngine.Create(LibtorrentTestFactory.Options with { DiskThreads = 1 }));
}
