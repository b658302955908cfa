using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;
using WeightSwarm.Tests.Torrent;
using WeightSwarm.Torrent;

namespace WeightSwarm.IntegrationTests.Node.Origins;

/// <summary>A real engine, the web seed shim and an origin, without a daemon.</summary>
internal sealed class OriginRig : IAsyncDisposable
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    private readonly TempFolder _folder = new();
    private readonly WebSeedProxyServer _shim;
    private readonly WebSeedAttacher _link;

    private OriginRig(TestTorrent torrent, OriginUnderTest origin, ITorrentEngine engine)
    {
        (Torrent, Origin, Probe) = (torrent, origin, new EngineProbe(engine));
        var options = new DaemonOptions { StateFolder = _folder.Make("state"), Listen = IPAddress.Loopback };
        Tracker = new OriginRegistry(
            options, new Clock(TimeProvider.System), NullLogger<OriginRegistry>.Instance)
        {
            Timings = TimingProfile.DrillWithLongTimeouts,
        };
        _shim = new WebSeedProxyServer(Tracker);
        _link = new WebSeedAttacher(Tracker, _shim, engine);
        Content = CreateContent(torrent, origin.Url);
    }

    public TestTorrent Torrent { get; }
    public OriginUnderTest Origin { get; }
    public EngineProbe Probe { get; }
    public OriginRegistry Tracker { get; }
    public ModelContent Content { get; }

    public string Folder => _folder.Make("ours");

    public static async Task<OriginRig> StartAsync(Misbehaviour misbehave, string name = "model", int seed = 5)
    {
        var torrent = TestTorrent.Create(seed, name, 128 << 10, ("a b#c%20/config.json", 700), ("empty.txt", 0),
            ("weights-1.bin", 1_300_000), ("weights-2.bin", 900_001));
        return await StartAsync(
            torrent, await OriginUnderTest.StartAsync(path => torrent.Files.GetValueOrDefault(path), misbehave));
    }

    public static async Task<OriginRig> StartAsync(TestTorrent torrent, OriginUnderTest origin)
    {
        var rig = new OriginRig(torrent, origin, await CreateEngineAsync());
        await rig._shim.StartAsync(default);
        await rig.Probe.AddAndCheckAsync(new TorrentSpec { Metainfo = torrent.Metainfo, SaveFolder = rig.Folder });
        return rig;
    }

    public static Task<LibtorrentEngine> CreateEngineAsync() => LibtorrentEngine.CreateAsync(new TorrentEngineOptions
    {
        Listen = new IPEndPoint(IPAddress.Loopback, 0),
        UsesInternet = false,
    });

    /// <summary>Keeps updating the origin link, as the daemon does, until the condition holds.</summary>
    public Task WaitUntilAsync(Func<bool> condition, string what) => Eventually.True(
        async () =>
        {
            await _link.UpdateAsync(Torrent.Key, Tracker.ListUsable(Content), default);
            return condition();
        },
        _timeout, () => $"no {what}; {Probe.Verified(Torrent.Key).Count} of {Torrent.Pieces} pieces; "
            + $"{Tracker.Describe(Content.Entry)}; {string.Join(", ", Tracker.Warnings.Select(w => w.Text))}\n"
            + string.Join('\n', Origin.Log.TakeLast(30)));

    /// <summary>Waits for the download to finish and verifies every byte.</summary>
    /// <param name="onPoll">An optional assertion to run on each poll.</param>
    public async Task AssertFinishesAsync(Action? onPoll = null)
    {
        await WaitUntilAsync(() =>
        {
            onPoll?.Invoke();
            return Probe.Events.OfType<TorrentFinished>().Any();
        }, "end");
        await Probe.Engine.FlushAsync(Torrent.Key, default);
        foreach (var (path, content) in Torrent.Files.Where(file => file.Value.Length > 0))
            Assert.Equal(content, await File.ReadAllBytesAsync(Torrent.GetPath(Folder, path)));
    }

    /// <summary>Issues a new shim URL like the one an engine receives.</summary>
    public Uri IssueShimUrl() => _shim.GetUrl(Tracker.IssueToken(Tracker.ListUsable(Content).Single().Server));

    public async ValueTask DisposeAsync()
    {
        await Probe.DisposeAsync();
        await _shim.StopAsync(default);
        await _shim.DisposeAsync();
        Tracker.Dispose();
        await Origin.DisposeAsync();
        _folder.Delete();
    }

    private static ModelContent CreateContent(TestTorrent torrent, string origin)
    {
        var metainfo = Metainfo.Parse(torrent.Metainfo).Metainfo!;
        var manifest = Manifest.Create(
            metainfo, [.. metainfo.Files.Select(f => Hash256.Compute(torrent.Files[f.Path]))]);
        var entry = new CatalogueEntry
        {
            ModelId = metainfo.InfoHashV2,
            Model = "org/model",
            Revision = "r",
            InfoHashV1 = metainfo.InfoHashV1,
            ManifestHash = manifest.Hash,
            MetainfoHash = Hash256.Compute(torrent.Metainfo),
            MetainfoBytes = torrent.Metainfo.Length,
            PieceLength = metainfo.PieceLength,
            Pieces = metainfo.Pieces,
            PiecesPerSlice = metainfo.Pieces,
            Bytes = metainfo.Bytes,
            Files = metainfo.Files.Length,
            Licence = "MIT",
            SliceLeaves = ImmutableArray.Create((int)(metainfo.Bytes >> 14) + metainfo.Files.Length),
            Origin = origin,
        };
        return new ModelContent(entry, manifest, metainfo);
    }
}
