using System.Diagnostics;
using System.Net;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Tests.Support;
using WeightSwarm.Tests.Torrent;
using WeightSwarm.Torrent;

namespace WeightSwarm.IntegrationTests.Torrent;

public sealed class IdleEngineTests : IDisposable
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);

    private readonly WorkFolder _work = new();
    private readonly TestTorrent _torrent = TestTorrent.Create(seed: 1, "model", 1 << 18, ("weights.bin", 4 << 20));
    private volatile bool _hasUploaded;

    public void Dispose() => _work.Dispose();

    [Fact]
    public async Task TorrentThatWantsNothing_StopsDiallingASeeder_UntilItWantsPieces()
    {
        _torrent.WriteTo(_work.At("seeder"));
        await using var seeder = await StartAsync("seeder");
        await using var holder = await StartAsync("holder");
        await holder.Engine.SetPiecePrioritiesAsync(_torrent.Key, new byte[_torrent.Pieces], default);
        await holder.Engine.ConnectPeerAsync(_torrent.Key, seeder.Address, default);
        // A torrent that is loaded on demand is complete before any plugin can see its state change.
        await using var reloaded = await StartAsync("seeder", startsIdle: true);
        await reloaded.Engine.ConnectPeerAsync(_torrent.Key, seeder.Address, default);

        await Task.WhenAll(WaitUntilDiallingStopsAsync(holder), WaitUntilDiallingStopsAsync(reloaded));
        Assert.False(_hasUploaded);

        var wanted = Enumerable.Repeat((byte)4, _torrent.Pieces).ToArray();
        await holder.Engine.SetPiecePrioritiesAsync(_torrent.Key, wanted, default);
        await holder.WaitForPiecesAsync(_torrent.Key, _torrent.Pieces);
    }

    [Fact]
    public async Task UploadOverLoopback_IsReported_ButIsNoNetworkTraffic()
    {
        _torrent.WriteTo(_work.At("seeder"));
        await using var seeder = await StartAsync("seeder");
        await using var reader = await StartAsync("reader");

        await reader.Engine.ConnectPeerAsync(_torrent.Key, seeder.Address, default);
        await reader.WaitForPiecesAsync(_torrent.Key, _torrent.Pieces);

        await Eventually.True(() => _hasUploaded, _timeout, () => "the upload was not reported");
        var traffic = new EngineTraffic();
        foreach (var engine in new[] { seeder.Engine, reader.Engine })
            traffic.Update(engine, await engine.GetCountersAsync(default));
        // BitTorrent's own messages remain.
        Assert.InRange(traffic.GetTotals().All.Sent, 0, _torrent.Bytes / 50);
        Assert.InRange(traffic.GetTotals().All.Received, 0, _torrent.Bytes / 50);
    }

    private static async Task WaitUntilDiallingStopsAsync(EngineProbe holder)
    {
        // On loopback, libtorrent dials again after a second.
        var (attempts, unchanged) = (0L, Stopwatch.StartNew());
        await Eventually.True(
            async () =>
            {
                var count = (await holder.Engine.GetCountersAsync(default))["peer.connection_attempts"];
                if (count != attempts) unchanged.Restart();
                attempts = count;
                return attempts > 0 && unchanged.Elapsed > TimeSpan.FromSeconds(5);
            },
            _timeout, () => $"still dialling after {attempts} attempts");
    }

    private async Task<EngineProbe> StartAsync(string name, bool startsIdle = false)
    {
        var probe = new EngineProbe(await LibtorrentEngine.CreateAsync(new TorrentEngineOptions
        {
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            UsesInternet = false,
            OnUploading = () => _hasUploaded = true,
        }));
        var folder = Directory.CreateDirectory(_work.At(name)).FullName;
        if (startsIdle)
            await probe.AddAsync(new TorrentSpec
            {
                Stored = new OnDiskMetainfo(
                    _torrent.Key, _torrent.InfoHashV1, _torrent.PieceLength, _torrent.FilePieces,
                    () => _torrent.Metainfo),
                StartsIdle = true,
                VerifiedPieces = [.. Enumerable.Repeat(true, _torrent.Pieces)],
                SaveFolder = folder,
            });
        else await probe.AddAndCheckAsync(new TorrentSpec { Metainfo = _torrent.Metainfo, SaveFolder = folder });
        return probe;
    }
}
