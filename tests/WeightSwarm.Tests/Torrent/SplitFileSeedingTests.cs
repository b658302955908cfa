using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

/// <summary>Files stored on disk in parts appear as complete files to other clients.</summary>
public sealed class SplitFileSeedingTests : IDisposable
{
    private const int SlicePieces = 3;

    private readonly TestTorrent _torrent = TestTorrent.Typical(seed: 5);
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Delete();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task FilesStoredInParts_AreServedComplete(bool toV1Clients)
    {
        _torrent.WriteTo(_folder.Make("whole"));
        await using (var owner = NewEngine())
        await using (var holder = NewEngine())
        {
            await owner.AddAndCheckAsync(Spec("whole"));
            await FetchAsync(holder, Spec("cut") with { SlicePieces = SlicePieces }, from: owner);
        }
        AssertStoredInParts();

        await using var server = NewEngine();
        await using var downloader = NewEngine();
        var metainfo = toV1Clients
            ? Metainfo.Parse(_torrent.Metainfo).Metainfo!.ToVersion1Bytes()
            : _torrent.Metainfo;
        await server.AddAsync(Spec("cut") with
        {
            Metainfo = metainfo,
            SlicePieces = SlicePieces,
            VerifiedPieces = [.. Enumerable.Repeat(true, _torrent.Pieces)],
            ReadOnly = true,
        });
        await FetchAsync(downloader, Spec("copy") with { Metainfo = metainfo }, from: server);
        foreach (var (path, content) in _torrent.Files)
            Assert.Equal(content, File.ReadAllBytes(_torrent.GetPath(_folder.Make("copy"), path)));
    }

    private void AssertStoredInParts()
    {
        foreach (var (path, content) in _torrent.Files.Where(file => file.Value.Length > 0))
        {
            var place = _torrent.GetPath(_folder.Make("cut"), path);
            string[] parts = Directory.Exists(place)
                ? [.. Directory.GetFiles(place).Order(StringComparer.Ordinal)]
                : [place];
            Assert.All(parts, part => Assert.InRange(
                new FileInfo(part).Length, 1, SlicePieces * _torrent.PieceLength));
            Assert.Equal(content, parts.SelectMany(File.ReadAllBytes));
        }
        Assert.True(Directory.Exists(_torrent.GetPath(_folder.Make("cut"), "weights-1.safetensors")));
    }

    private async Task FetchAsync(EngineProbe engine, TorrentSpec spec, EngineProbe from)
    {
        var key = await engine.AddAndCheckAsync(spec);
        await engine.Engine.ConnectPeerAsync(key, from.Address, default);
        await engine.WaitForPiecesAsync(key, _torrent.Pieces);
        await engine.Engine.FlushAsync(key, default);
    }

    private TorrentSpec Spec(string folder) =>
        new() { Metainfo = _torrent.Metainfo, SaveFolder = _folder.Make(folder) };

    private static EngineProbe NewEngine() => new(LibtorrentEngine.Create(LibtorrentTestFactory.Options));
}
