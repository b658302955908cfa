using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Torrent;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Import.Anywhere;

public sealed class CopyTorrentDownloadTests : IDisposable
{
    private const int MiB = TorrentCopy.MiB;

    private readonly TempFolder _folder = new();
    private readonly CancellationTokenSource _stop = new(TimeSpan.FromMinutes(2));
    private readonly List<string> _arrived = [];

    private string Staging => _folder.Make("staging");

    public void Dispose()
    {
        _stop.Dispose();
        _folder.Delete();
    }

    [Fact]
    public async Task AnotherTorrent_FetchesOnlyMissingPieces_AndThoseThatACrashLost()
    {
        var first = new TorrentCopy();
        first.Stage(Staging, 3 * MiB);
        Assert.Equal(3, first.Resume(Staging).Found);
        first.Source.Corrupt(StagedFiles.GetSaveFolder(Staging), piece: 1);

        var fetched = await DownloadAsync(new TorrentCopy("second", MiB / 2), absentPiece: null, () => { });

        Assert.Equal($"{TorrentCopy.Small} {TorrentCopy.Weights}", string.Join(' ', _arrived));
        Assert.InRange(fetched, 0, 3L * MiB);
        Assert.Equal(0, StagedFiles.GetAllocatedBytes(Staging));
    }

    [Fact]
    public async Task UnavailableSmallFile_DoesNotHoldBackTheWeights()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => DownloadAsync(new TorrentCopy(), absentPiece: 4, _stop.Cancel));

        Assert.Equal(TorrentCopy.Weights, Assert.Single(_arrived));
    }

    [Fact]
    public async Task ErrorOfTheReceiver_EndsTheDownload()
    {
        await Assert.ThrowsAsync<InvalidDataException>(
            () => DownloadAsync(new TorrentCopy(), absentPiece: null, () => throw new InvalidDataException()));

        Assert.Single(_arrived);
    }

    private async Task<long> DownloadAsync(TorrentCopy copy, int? absentPiece, Action afterArrival)
    {
        var seeded = _folder.Make("seeded");
        copy.Source.WriteTo(seeded);
        if (absentPiece is { } piece) copy.Source.Corrupt(seeded, piece);
        await using var seeder = new EngineProbe(await LibtorrentEngine.CreateAsync(LibtorrentTestFactory.Options));
        await seeder.AddAndCheckAsync(new() { Metainfo = copy.Source.Metainfo, SaveFolder = seeded });

        await using var fetch = await TestFetch.StartAsync(
            LibtorrentTestFactory.Options with { Settings = CopyTorrentDownload.EngineSettings }, seeder.Address);
        var request = new CopyRequest(null!, copy.Files, Staging)
        {
            ListSources = () => [],
            OnArrived = ReceiveAsync,
            Report = _ => { },
        };
        var download = new CopyTorrentDownload(fetch, copy.Info, request, new Clock(TimeProvider.System));
        await download.RunAsync(_stop.Token);
        return download.FetchedBytes;

        async Task ReceiveAsync(ManifestFile file, string root, CancellationToken cancellation)
        {
            var path = Path.Combine(root, file.Path);
            Assert.Equal(copy.Source.Files[file.Path], await File.ReadAllBytesAsync(path, cancellation));
            File.Delete(path);
            _arrived.Add(file.Path);
            afterArrival();
        }
    }
}
