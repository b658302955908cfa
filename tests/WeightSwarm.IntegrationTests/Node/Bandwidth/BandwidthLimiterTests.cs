using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;
using WeightSwarm.Tests.Torrent;
using WeightSwarm.Torrent;

namespace WeightSwarm.IntegrationTests.Node.Bandwidth;

/// <summary>
/// Bandwidth limits on real engines over loopback. Only upper bounds are asserted, because a busy machine may be
/// slower. The `bandwidth` benchmark measures both bounds.
/// </summary>
public sealed class BandwidthLimiterTests(ITestOutputHelper output) : IDisposable
{
    private const int Limit = 2_000_000, Bytes = 96 << 18;
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-bandwidth-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(Limit, 0)]
    [InlineData(0, Limit)]
    public async Task UploadOrDownloadLimit_AppliesOnLoopback(int up, int down)
    {
        var torrent = TestTorrent.Create(1, "model", 1 << 18, ("w.bin", Bytes));
        await using var seeder = await StartSeederAsync(torrent);
        await using var leecher = await CreateEngineAsync();
        await seeder.SetLimitsAsync(up, 0, default);
        await leecher.SetLimitsAsync(0, down, default);
        var key = await leecher.AddAsync(CreateSpec(torrent, "down"), default);
        await leecher.ConnectPeerAsync(key, new IPEndPoint(IPAddress.Loopback, seeder.ListenPort), default);
        AssertWithinLimit(await MeasureAsync([leecher], [key]));
    }

    [Fact]
    public async Task Limit_DuringRestore_IsSharedByBothEngines()
    {
        var (one, two) = (TestTorrent.Create(1, "one", 1 << 18, ("w.bin", Bytes)),
            TestTorrent.Create(2, "two", 1 << 18, ("w.bin", Bytes)));
        await using var seeder = await StartSeederAsync(one, two);
        var options = new DaemonOptions { StateFolder = _folder, Listen = IPAddress.Loopback, TorrentPort = 0 };
        var clock = new Clock(TimeProvider.System);
        await using var host = new TorrentEngineHost(options, new LibtorrentEngineFactory(), clock);
        using var store = NodeStore.Open(_folder, TimeProvider.System);
        var settings = new LiveSettings(
            NodeSettings.Read(DaemonConfigSources.Empty), clock, NullLogger<LiveSettings>.Instance);
        var monthly = new MonthlyTrafficCounter(store, settings, new RelayStatistics(), clock);
        var bandwidth = new BandwidthLimiter(host, store, settings, monthly, new(), clock);
        await bandwidth.SetAsync(new RateLimitSchedule([new RateLimitRule([], null, Limit)]), default);
        var factory = new TemporaryEngineFactory(options, new LibtorrentEngineFactory(), bandwidth);
        await using var temporary = await factory.StartAsync(EngineAudience.Members, CancellationToken.None);
        var guest = temporary.Engine;

        ITorrentEngine[] engines = [host.Engine, guest];
        string[] keys =
        [
            await host.Engine.AddAsync(CreateSpec(one, "a"), default),
            await guest.AddAsync(CreateSpec(two, "b"), default),
        ];
        foreach (var (engine, key) in engines.Zip(keys))
            await engine.ConnectPeerAsync(key, new IPEndPoint(IPAddress.Loopback, seeder.ListenPort), default);
        AssertWithinLimit(await MeasureAsync(engines, keys, () => bandwidth.ApplyAsync(default)));
    }

    [Fact]
    public async Task Consumer_ThatJoinsRepeatedly_IsCountedOnceUntilItLeaves()
    {
        var options = new DaemonOptions { StateFolder = _folder, Listen = IPAddress.Loopback, TorrentPort = 0 };
        var clock = new Clock(TimeProvider.System);
        await using var host = new TorrentEngineHost(options, new LibtorrentEngineFactory(), clock);
        using var store = NodeStore.Open(_folder, TimeProvider.System);
        var settings = new LiveSettings(
            NodeSettings.Read(DaemonConfigSources.Empty), clock, NullLogger<LiveSettings>.Instance);
        var monthly = new MonthlyTrafficCounter(store, settings, new RelayStatistics(), clock);
        var bandwidth = new BandwidthLimiter(host, store, settings, monthly, new(), clock);
        var consumer = new CountingConsumer();

        for (var round = 1; round <= 3; round++)
        {
            using (await bandwidth.JoinAsync(consumer, default))
            using (await bandwidth.JoinAsync(consumer, default))
                consumer.Bytes += 100;
            Assert.Equal(round * 200, monthly.GetUsage().Bytes);
        }
    }

    [Fact]
    public async Task Consumer_SlowsDownNearTheMonthlyCap_ButNotAtIt()
    {
        var options = new DaemonOptions { StateFolder = _folder, Listen = IPAddress.Loopback, TorrentPort = 0 };
        var clock = new Clock(TimeProvider.System);
        await using var host = new TorrentEngineHost(options, new LibtorrentEngineFactory(), clock);
        using var store = NodeStore.Open(_folder, TimeProvider.System);
        store.Values.TrafficCap.Save(10 * Limit);
        var settings = new LiveSettings(
            NodeSettings.Read(DaemonConfigSources.Empty), clock, NullLogger<LiveSettings>.Instance);
        var monthly = new MonthlyTrafficCounter(store, settings, new RelayStatistics(), clock);
        var bandwidth = new BandwidthLimiter(host, store, settings, monthly, new(), clock);
        var consumer = new CountingConsumer();
        using var joined = await bandwidth.JoinAsync(consumer, default);

        consumer.Bytes = 4 * Limit;
        await bandwidth.ApplyAsync(default);
        Assert.InRange(consumer.Limits.Down, 1, monthly.GetUsage().MaxRate);
        Assert.InRange(consumer.Limits.Up, 1, monthly.GetUsage().MaxRate);

        // Only the owner's restores still run at the cap.
        consumer.Bytes = 5 * Limit;
        await bandwidth.ApplyAsync(default);
        Assert.Equal(default, consumer.Limits);
    }

    private sealed class CountingConsumer : IBandwidthConsumer
    {
        public long Bytes { get; set; }

        public RateLimits Limits { get; private set; }

        public Task<(long Up, long Down)> GetByteCountsAsync(CancellationToken cancellation) =>
            Task.FromResult((Bytes, Bytes));

        public Task SetLimitsAsync(RateLimits limits, CancellationToken cancellation)
        {
            Limits = limits;
            return Task.CompletedTask;
        }
    }

    private void AssertWithinLimit((long Bytes, double Seconds) measured)
    {
        var rate = measured.Bytes / measured.Seconds;
        output.WriteLine($"{measured.Bytes} bytes in {measured.Seconds:0.00} s: {rate / Limit:P1} of the limit");
        Assert.True(measured.Bytes >= Bytes / 2, $"only {measured.Bytes} bytes were measured");
        Assert.True(rate <= 1.1 * Limit, $"{rate:0} bytes per second at a limit of {Limit}");
    }

    /// <summary>
    /// Measures the engines' total payload from the first poll that exceeds one second's limit until they finish.
    /// </summary>
    private static async Task<(long Bytes, double Seconds)> MeasureAsync(
        ITorrentEngine[] engines, string[] keys, Func<Task>? everySecond = null)
    {
        var (from, started, applied) = (-1L, 0L, Stopwatch.GetTimestamp());
        (long Bytes, double Seconds) measured = default;
        await Eventually.True(async () =>
        {
            // Taken before the count, so that a stall in between cannot raise the measured rate.
            var polled = Stopwatch.GetTimestamp();
            var done = true;
            var bytes = 0L;
            foreach (var (engine, key) in engines.Zip(keys))
            {
                var status = (await engine.GetStatusAsync(key, default))!;
                bytes += status.TotalDownloadedBytes;
                done &= status.State is TorrentState.Finished or TorrentState.Seeding;
            }
            if (everySecond is not null && Stopwatch.GetElapsedTime(applied).TotalSeconds >= 1)
            {
                await everySecond();
                applied = Stopwatch.GetTimestamp();
            }
            if (from < 0 && bytes > Limit) (from, started) = (bytes, polled);
            if (from >= 0) measured = (bytes - from, Stopwatch.GetElapsedTime(started).TotalSeconds);
            return done;
        }, _timeout, () => $"{measured}");
        return measured;
    }

    private TorrentSpec CreateSpec(TestTorrent torrent, string folder) =>
        new() { Metainfo = torrent.Metainfo, SaveFolder = Path.Combine(_folder, folder) };

    private async Task<ITorrentEngine> StartSeederAsync(params TestTorrent[] torrents)
    {
        var seeder = await CreateEngineAsync();
        foreach (var torrent in torrents)
        {
            torrent.WriteTo(Path.Combine(_folder, "up"));
            await seeder.AddAsync(CreateSpec(torrent, "up") with { ReadOnly = true }, default);
        }
        return seeder;
    }

    private static async Task<ITorrentEngine> CreateEngineAsync() => await LibtorrentEngine.CreateAsync(
        new TorrentEngineOptions { Listen = new IPEndPoint(IPAddress.Loopback, 0), UsesInternet = false });
}
