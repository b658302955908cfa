using WeightSwarm.Core.Common.Values;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Tests <c>add</c> with magnet links and third-party .torrent files.</summary>
public sealed class AddTorrentTests(LoneDonor donor) : IClassFixture<LoneDonor>
{
    private const string Model = "org/model";

    [Theory]
    [InlineData("v1", false, 1)]
    [InlineData("v1", true, 2)]
    [InlineData("v2", false, 3)]
    [InlineData("v2", true, 4)]
    [InlineData("hybrid", false, 5)]
    [InlineData("hybrid", true, 6)]
    public async Task TorrentFromStockClient_IsFetchedAndAdded(string version, bool isMagnet, int seed)
    {
        var (swarm, model) = (donor.Swarm, $"org/model{seed}");
        string At(params string[] names) => swarm.At([$"{seed}", .. names]);
        var folder = ModelFolder.Create(At("seeds", "model"), seed, shards: 2, 2 * ModelFolder.MiB);
        var torrent = At("model.torrent");
        var magnet = await CreateTorrentAsync(torrent, folder, version);
        await using var seeder = await StockClient.ServeAsync(torrent, At("seeds"));
        await using var tracker = new Tracker(seeder.Port);
        if (!isMagnet) await CreateTorrentAsync(torrent, folder, version, tracker.Url);
        var source = isMagnet ? $"{magnet}&x.pe=127.0.0.1:{seeder.Port}" : torrent;

        (await swarm[0].RunAsync("add", source)).Failed(2, "no-name", "--name ORG/MODEL");
        var added = await swarm[0].AskAsync("add", source, "--name", model, "--licence", "MIT");

        Assert.Equal(model, added.GetProperty("model").GetProperty("name").GetString());
        var job = (await swarm[0].AskAsync("jobs")).GetProperty("jobs").EnumerateArray()
            .Single(job => job.GetProperty("model").GetString() == model);
        Assert.Equal("done", job.GetProperty("state").GetString());
        Assert.StartsWith("magnet:?xt=urn:", job.GetProperty("hub").GetString(), StringComparison.Ordinal);
        await swarm.WaitForCopiesAsync(swarm[0], model, 1);
        Assert.True((await swarm[0].AskAsync("add", source, "--name", model, "--licence", "MIT"))
            .GetProperty("preserved").GetBoolean());
        foreach (var query in new[] { magnet, torrent })
            Assert.Contains(model, $"{await swarm[0].AskAsync("find", query)}", StringComparison.Ordinal);
        await swarm[0].AskAsync("restore", isMagnet ? magnet : model, At("restored"));
        ModelFolder.AssertSame(folder, At("restored"));
    }

    [Theory]
    [InlineData("single", new[] { "model.bin" })]
    [InlineData("junk", new[] { "model.bin", ".DS_Store", "__pycache__/a.pyc", ".eval/a.txt" })]
    public async Task MagnetFromAnotherNetwork_KeepsItsIdAndCommit(string name, string[] files)
    {
        await using var other = await Swarm.StartAsync(nodes: 1, copies: 1);
        foreach (var file in files) ModelFolder.Write(other.At("hub"), file, 40_000, seed: file.Length + files.Length);
        var repository = new HubRepository($"org/{name}", other.At("hub"));
        await using var hub = await HubUnderTest.StartAsync(repository);
        await other.DonateAsync(0, "100MB");
        var first = await other[0].AskAsync("add", repository.Name, "--hub", hub.Url);
        var id = first.GetProperty("model").GetProperty("info_hash_v2").GetString();
        var magnet = $"magnet:?xt=urn:btmh:1220{id}&x.pe=127.0.0.1:{other[0].TorrentPort}";

        var added = await donor.Swarm[0].AskAsync("add", magnet, "--name", repository.Name, "--licence", "MIT");

        Assert.Equal(id, added.GetProperty("model").GetProperty("info_hash_v2").GetString());
        Assert.Equal(repository.Commit, added.GetProperty("model").GetProperty("revision").GetString());
        (await donor.Swarm[0].RunAsync("show", repository.Name, "--proof")).Failed(3, "no-proof", repository.Name);
    }

    /// <summary>
    /// A magnet link has no piece layers, so a file's hashes may come from one peer and its pieces from another.
    /// </summary>
    [Fact]
    public async Task HybridMagnet_WithManyFilesAndSeveralSeeders_IsFetched()
    {
        var swarm = donor.Swarm;
        var (seeds, torrent) = (swarm.At("many", "seeds"), swarm.At("many", "model.torrent"));
        var folder = Path.Combine(seeds, "model");
        for (var file = 0; file < 300; file++) ModelFolder.Write(folder, $"{file}.bin", 64 << 10, seed: file);
        var magnet = await CreateTorrentAsync(torrent, folder, "hybrid");
        await using var first = await StockClient.ServeAsync(torrent, seeds);
        await using var second = await StockClient.ServeAsync(torrent, seeds);
        await using var third = await StockClient.ServeAsync(torrent, seeds);
        // Piece layers are requested only from peers found by the v2 hash.
        await using var tracker = new Tracker(first.Port, second.Port, third.Port);

        await swarm[0].AskAsync("add", $"{magnet}&tr={tracker.Url}", "--name", "org/many", "--licence", "MIT");

        await swarm.WaitForCopiesAsync(swarm[0], "org/many", 1);
        await swarm[0].AskAsync("restore", "org/many", swarm.At("many", "restored"));
        ModelFolder.AssertSame(folder, swarm.At("many", "restored"));
    }

    [Fact]
    public async Task Job_WaitsForPeers_AndResumesAfterRestart()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "100MB");
        var folder = ModelFolder.Create(swarm.At("seeds", "model"), seed: 6, shards: 1, ModelFolder.MiB);
        var torrent = swarm.At("model.torrent");
        var port = ExternalProgram.FindFreePort();
        await using var tracker = new Tracker(port);
        await CreateTorrentAsync(torrent, folder, "hybrid", tracker.Url);

        var command = swarm[0].RunAsync("add", torrent, "--name", Model, "--licence", "MIT");
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("jobs")).GetProperty("jobs").EnumerateArray().Any(
                job => job.GetProperty("state").GetString() == "waiting"
                    && job.GetProperty("reason").GetString()!.Contains("no peer", StringComparison.Ordinal)),
            "a job without peers");
        await swarm[0].KillAsync();
        Assert.NotEqual(0, (await command).ExitCode);
        await swarm[0].RestartAsync();
        await using var seeder = await StockClient.ServeAsync(torrent, swarm.At("seeds"), port);

        await swarm.WaitForCopiesAsync(swarm[0], Model, 1);
        await swarm[0].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
    }

    [Fact]
    public async Task Magnet_WithASeedersHostName_IsFetched_AndResumesAfterRestart()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "100MB");
        await swarm[0].AskAsync("limits", "set", "--down", "20kB");
        var folder = ModelFolder.Create(swarm.At("seeds", "model"), seed: 6, shards: 2, 4 * ModelFolder.MiB);
        var magnet = await CreateTorrentAsync(swarm.At("model.torrent"), folder, "v1");
        await using var seeder = await StockClient.ServeAsync(swarm.At("model.torrent"), swarm.At("seeds"));

        var command = swarm[0].RunAsync(
            "add", $"{magnet}&x.pe=localhost:{seeder.Port}", "--name", Model, "--licence", "MIT");
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("jobs")).GetProperty("jobs").EnumerateArray()
                .Any(job => job.GetProperty("phase_bytes_done").GetInt64() > 0),
            "data to arrive");
        await swarm[0].KillAsync();
        Assert.NotEqual(0, (await command).ExitCode);
        await swarm[0].RestartAsync();
        await swarm[0].AskAsync("limits", "set", "--down", "100MB");

        await swarm.WaitForCopiesAsync(swarm[0], Model, 1);
        await swarm[0].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
    }

    [Theory]
    [InlineData("v1", 7)]
    [InlineData("v2", 8)]
    [InlineData("hybrid", 9)]
    public async Task Job_LiftsTheBanOfItsOnlySeeder_AndRechecksItsSavedProgress(string version, int seed)
    {
        var (swarm, model) = (donor.Swarm, $"org/banned{seed}");
        string At(params string[] names) => swarm.At([$"{seed}", .. names]);
        var folder = At("seeds", "model");
        foreach (var file in "ab") ModelFolder.Write(folder, $"{file}.dat", 4 * ModelFolder.MiB, seed * file);
        var magnet = await CreateTorrentAsync(At("model.torrent"), folder, version);
        await using var seeder = await StockClient.ServeAsync(At("model.torrent"), At("seeds"));
        Invert(Path.Combine(folder, "b.dat"), bytes: 1);

        var adding = swarm[0].AskAsync(
            "add", $"{magnet}&x.pe=127.0.0.1:{seeder.Port}", "--name", model, "--licence", "MIT");
        string[] downloads = [];
        await swarm.CatchAsync(
            async () => HasSavedProgress()
                && $"{await swarm[0].AskAsync("jobs")}".Contains("no peer", StringComparison.Ordinal),
            "saved progress and a banned seeder");
        // As if a power cut had lost data that the saved progress covers.
        foreach (var file in Directory.GetFiles(downloads[0], "*.dat", SearchOption.AllDirectories))
            Invert(file, (int)new FileInfo(file).Length);
        Invert(Path.Combine(folder, "b.dat"), bytes: 1);

        await adding;
        await swarm[0].AskAsync("restore", model, At("restored"));
        ModelFolder.AssertSame(folder, At("restored"));

        bool HasSavedProgress()
        {
            downloads = Directory.GetDirectories(Path.Combine(swarm.GetDonation(0), "models"), $"*banned{seed}@*");
            return downloads is [var only] && BoundedFileReader.TryRead(Path.Combine(only, "pieces"), 4096) is { } saved
                && saved.AsSpan(Hash256.Size..^Hash256.Size).ContainsAnyExcept((byte)0);
        }
    }

    private static void Invert(string path, int bytes)
    {
        var inverted = Array.ConvertAll(BoundedFileReader.ReadStart(path, bytes), value => (byte)~value);
        using var file = SharedFile.OpenWrite(path);
        file.Write(inverted);
    }

    /// <summary>Creates a .torrent and returns its magnet link.</summary>
    internal static async Task<string> CreateTorrentAsync(
        string torrent, string folder, string version, params string[] trackers) =>
        (await RunResult.RunAsync(
            "/usr/bin/python3", [StockClient.GetScriptPath(), "make", torrent, folder, version, .. trackers]))
        .Succeeded().Output.Trim();
}
