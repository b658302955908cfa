using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;

namespace WeightSwarm.IntegrationTests.Node.Seeding;

/// <summary>Stock BitTorrent clients download from our daemons, and our daemons from them.</summary>
public sealed class StockClientTests(StockClientTests.Fixture fixture) : IClassFixture<StockClientTests.Fixture>
{
    private const string Model = "org/model";

    private readonly Swarm _swarm = fixture.Swarm;

    /// <summary>A model served in place by one node and from a donation by another.</summary>
    public sealed class Fixture : IAsyncLifetime
    {
        internal Swarm Swarm { get; private set; } = null!;

        internal string Torrent => Swarm.At("model.torrent");

        /// <summary>For clients that cannot read hybrid torrents.</summary>
        internal string Version1 => Swarm.At("model-v1.torrent");

        public async ValueTask InitializeAsync()
        {
            Swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
            await Swarm.DonateAsync(1, "50MB");
            await Swarm
                .AddAsync(0, ModelFolder.Create(Swarm.At("model"), seed: 1, shards: 3, 3 * ModelFolder.MiB), Model);
            await Swarm.WaitForCopiesAsync(Swarm[1], Model, 2);
            await Swarm[1].AskAsync("show", Model, "--torrent", Torrent);
            await Swarm[1].AskAsync("show", Model, "--v1", "--torrent", Version1);
        }

        public async ValueTask DisposeAsync() => await Swarm.DisposeAsync();
    }

    [Fact]
    public async Task Libtorrent_WithTheTorrent_FetchesFromADonation()
    {
        var versions = await StockClient.FetchAsync(fixture.Torrent, _swarm.At("lt"), _swarm[1].TorrentPort);
        Assert.Equal("v1 v2", versions);
        AssertFetched("lt");
    }

    [Fact]
    public async Task Libtorrent_WithTheMagnetLink_FetchesFilesServedInPlace()
    {
        var magnet = (await _swarm[1].AskAsync("show", Model)).GetProperty("magnet").GetString()!;
        await StockClient.FetchAsync(magnet, _swarm.At("lt-magnet"), _swarm[0].TorrentPort);
        AssertFetched("lt-magnet");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Libtorrent_WithOnlyTheMagnetLink_Fetches(bool version1)
    {
        string[] command = version1 ? ["show", Model, "--v1"] : ["show", Model];
        var magnet = (await _swarm[1].AskAsync(command)).GetProperty("magnet").GetString()!;
        Assert.Contains("&dn=org--model&", magnet, StringComparison.Ordinal);
        var folder = version1 ? "lt-alone-v1" : "lt-alone";
        (await RunResult.RunAsync(
            "/usr/bin/python3",
            [StockClient.GetScriptPath(), "alone", magnet, _swarm.At(folder), "loopback"])).Succeeded();
        AssertFetched(folder);
    }

    [Fact]
    public async Task Libtorrent_WithOnlyTheV2Hash_Fetches()
    {
        var show = await _swarm[1].AskAsync("show", Model);
        var hash = show.GetProperty("model").GetProperty("info_hash_v2").GetString();
        await StockClient.FetchAsync($"magnet:?xt=urn:btmh:1220{hash}", _swarm.At("lt-v2"), _swarm[1].TorrentPort);
        AssertFetched("lt-v2");
    }

    [Fact]
    public async Task Aria2_Fetches()
    {
        var folder = Directory.CreateDirectory(_swarm.At("aria2")).FullName;
        await using var tracker = new Tracker(_swarm[1].TorrentPort);
        var result = await RunResult.RunAsync(
            "aria2c",
            [
                "--no-conf", "--seed-time=0", "--enable-dht=false", "--enable-dht6=false", "--bt-enable-lpd=false",
                "--enable-peer-exchange=false", "--file-allocation=none", "--interface=127.0.0.1",
                $"--bt-tracker={tracker.Url}", $"--dir={folder}", fixture.Version1,
            ],
            _swarm.At());
        result.Succeeded();
        AssertFetched("aria2");
    }

    [Fact]
    public async Task Node_WithoutAnotherUsableSource_FetchesFromAStockClient()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 2, shards: 3, 3 * ModelFolder.MiB);
        var added = await swarm.AddAsync(0, folder, "org/other");
        var torrent = swarm.At("other.torrent");
        await swarm.UntilAsync(
            async () =>
                (await swarm[1].RunAsync("show", "org/other", "--torrent", torrent)).ExitCode == 0, "the .torrent");
        // A node fetches only while a holder is online. This one would need eight minutes, far beyond the timeout.
        await swarm[0].AskAsync("limits", "set", "--up", "20kB");
        await swarm.DonateAsync(1, "50MB");
        var seeds = Directory.CreateDirectory(swarm.At("seeds")).FullName;
        ModelFolder.Create(Path.Combine(seeds, GetTorrentName(torrent)), seed: 2, shards: 3, 3 * ModelFolder.MiB);
        await using var seeder = await StockClient.SeedAsync(torrent, seeds, swarm[1].TorrentPort);

        var slices = added.GetProperty("model").GetProperty("slices").GetInt32();
        await swarm.UntilAsync(
            async () =>
                await Swarm.CountSlicesAsync(swarm[1]) == slices, "every slice from the stock client", "org/other");
        await swarm[0].KillAsync();
        await swarm[1].AskAsync("restore", "org/other", swarm.At("restored"));
        ModelFolder.AssertSame(Path.Combine(seeds, GetTorrentName(torrent)), swarm.At("restored"));
    }

    /// <summary>Asserts that every file is identical. Clients may add padding files and skip empty ones.</summary>
    private void AssertFetched(string client)
    {
        var folder = Path.Combine(_swarm.At(client), GetTorrentName(fixture.Torrent));
        var found = ModelFolder.Fingerprint(folder);
        Assert.DoesNotContain(ModelFolder.Fingerprint(_swarm.At("model")), file =>
            !found.Contains(file) && !IsEmptyFile(file));
    }

    private static bool IsEmptyFile(string fingerprint) =>
        fingerprint
            .EndsWith("e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855", StringComparison.Ordinal);

    private static string GetTorrentName(string torrent) =>
        WeightSwarm.Core.Content.Torrents.Metainfo.Parse(File.ReadAllBytes(torrent)).Metainfo!.Name;
}
