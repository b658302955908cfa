using System.Collections.Concurrent;
using System.Text;
using WeightSwarm.IntegrationTests.Node.Origins;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Tests <c>add</c> with torrents that have web seeds (BEP 19) and no seeder.</summary>
public sealed class TorrentWebSeedTests(LoneDonor donor) : IClassFixture<LoneDonor>, IDisposable
{
    private const string Model = "org/model";

    private readonly WorkFolder _work = new();

    private string Torrent => _work.At("model.torrent");

    public void Dispose() => _work.Dispose();

    [Theory]
    [InlineData("v1", "none", 1)]
    [InlineData("v2", "busy", 2)]
    [InlineData("hybrid", "redirects", 3)]
    public async Task Folder_IsFetched_BesideAServerThatLacksIt(string version, string fault, int seed)
    {
        var folder = ModelFolder.Create(_work.At("served", "my model"), seed, shards: 2, ModelFolder.MiB + 1);
        ModelFolder.Write(folder, "a b#c%20/é.dat", 700, seed);
        await using var server = await ServeAsync(Misbehaviours.FromName(fault));
        await CreateTorrentAsync(folder, version, "ftp://127.0.0.1/", server.Url + "gone/", server.Url.TrimEnd('/'));

        await AddAndCompareAsync(Torrent, $"org/folder{seed}", folder);
    }

    [Theory]
    [InlineData("v1", "", 4)]
    [InlineData("v2", "", 5)]
    [InlineData("hybrid", "renamed.dat?download=true", 6)]
    public async Task SingleFile_IsFetched_FromItsFolderOrItsOwnUrl(string version, string name, int seed)
    {
        ModelFolder.Write(_work.At("model"), "model.dat", ModelFolder.MiB + 1, seed);
        ModelFolder.Write(_work.At("served"), name == "" ? "model.dat" : "renamed.dat", ModelFolder.MiB + 1, seed);
        await using var server = await ServeAsync();
        await CreateTorrentAsync(_work.At("model", "model.dat"), version, server.Url + name);

        await AddAndCompareAsync(Torrent, $"org/single{seed}", _work.At("model"));
    }

    [Fact]
    public async Task Magnet_UsesItsWebSeed_IfItsPeerSendsOnlyTheMetadata()
    {
        var folder = ModelFolder.Create(_work.At("served", "model"), seed: 7, shards: 2, ModelFolder.MiB);
        await using var server = await ServeAsync();
        var magnet = await CreateTorrentAsync(folder, "v1");
        var damaged = ModelFolder.Create(_work.At("seeds", "model"), seed: 7, shards: 2, ModelFolder.MiB);
        await using var seeder = await StockClient.ServeAsync(Torrent, _work.At("seeds"));
        foreach (var file in Directory.GetFiles(damaged)) Damage.Flip(file, 1);

        await AddAndCompareAsync(
            $"{magnet}&x.pe=127.0.0.1:{seeder.Port}&ws={Uri.EscapeDataString(server.Url)}", "org/magnet", folder);
    }

    [Fact]
    public async Task OnlyServer_GetsSeveralRequestsAtOnce()
    {
        var folder = ModelFolder.Create(_work.At("served", "model"), seed: 11, shards: 3, 4 * ModelFolder.MiB);
        var (overlap, wasAnswered) = (new TaskCompletionSource(), false);
        await using var server = await ServeAsync(async request =>
        {
            if (request.Number > 1) overlap.TrySetResult();
            await overlap.Task.WaitAsync(request.Context.RequestAborted);
            if (request.Number == 1) wasAnswered = true;
            return false;
        });
        await CreateTorrentAsync(folder, "v1", server.Url);

        await AddAndCompareAsync(Torrent, "org/parallel", folder);

        Assert.True(wasAnswered, "the second request came only after the first had timed out");
    }

    [Fact]
    public async Task ServerWithWrongBytes_DoesNotStopAnother()
    {
        var folder = ModelFolder.Create(_work.At("served", "model"), seed: 12, shards: 2, ModelFolder.MiB);
        await using var good = await ServeAsync();
        await using var bad = await OriginUnderTest.StartAsync(
            path => new byte[new FileInfo(_work.At("served", path)).Length]);
        await CreateTorrentAsync(folder, "v1", bad.Url, good.Url);

        await AddAndCompareAsync(Torrent, "org/despite", folder);

        Assert.NotEmpty(bad.Log);
    }

    [Fact]
    public async Task Job_KeepsWhatArrived_AndResumesAfterRestart()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "100MB");
        await swarm[0].AskAsync("limits", "set", "--down", "500kB");
        const int Bytes = 32 * ModelFolder.MiB, PieceBytes = 16 << 10;
        var folder = _work.At("served", "model");
        ModelFolder.Write(folder, "weights.dat", Bytes, seed: 8);
        var content = await File.ReadAllBytesAsync(Path.Combine(folder, "weights.dat"));
        var requested = new ConcurrentDictionary<int, bool>();
        await using var server = await OriginUnderTest.StartAsync(_ => content, request =>
        {
            for (var at = request.First; at <= request.Last; at += PieceBytes) requested[at / PieceBytes] = true;
            return Task.FromResult(false);
        });
        await CreateTorrentAsync(folder, "v1", server.Url);

        var adding = swarm[0].RunAsync("add", Torrent, "--name", Model, "--licence", "MIT");
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("jobs")).GetProperty("jobs").EnumerateArray()
                .Any(job => job.GetProperty("phase_bytes_done").GetInt64() >= 2 * ModelFolder.MiB),
            "data to arrive");
        await swarm[0].StopAsync();
        Assert.NotEqual(0, (await adding).ExitCode);
        requested.Clear();
        await swarm[0].RestartAsync();
        await swarm[0].AskAsync("limits", "set", "--down", "100MB");

        await swarm.WaitForCopiesAsync(swarm[0], Model, 1);
        Assert.InRange(requested.Count * PieceBytes, 1, Bytes - ModelFolder.MiB);
        await swarm[0].AskAsync("restore", Model, _work.At("restored"));
        ModelFolder.AssertSame(folder, _work.At("restored"));
    }

    /// <summary>Only a network with drill timings lets its nodes download from loopback.</summary>
    [Fact]
    public async Task ServerAtALocalAddress_IsNotContacted_EvenByName()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, timings: "real");
        await swarm.DonateAsync(0, "100MB");
        var folder = ModelFolder.Create(_work.At("served", "model"), seed: 10, shards: 1, ModelFolder.MiB);
        await using var server = await ServeAsync();
        var named = server.Url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        await CreateTorrentAsync(folder, "hybrid", server.Url, named);

        var adding = swarm[0].RunAsync("add", Torrent, "--name", Model, "--licence", "MIT");
        await swarm.UntilAsync(
            async () => $"{await swarm[0].AskAsync("jobs")}" is var jobs
                && jobs.Contains("does not fetch from 127.0.0.1", StringComparison.Ordinal)
                && jobs.Contains("does not fetch from localhost", StringComparison.Ordinal),
            "the job to name both refused servers");

        Assert.Empty(server.Log);
        await swarm[0].StopAsync();
        Assert.NotEqual(0, (await adding).ExitCode);
    }

    private Task<OriginUnderTest> ServeAsync(Misbehaviour? misbehave = null) => OriginUnderTest.StartAsync(
        path => File.Exists(_work.At("served", path)) ? File.ReadAllBytes(_work.At("served", path)) : null, misbehave);

    /// <summary>Writes <see cref="Torrent"/>, and returns a magnet link without web seeds.</summary>
    private async Task<string> CreateTorrentAsync(string path, string version, params string[] webSeeds)
    {
        var magnet = await AddTorrentTests.CreateTorrentAsync(Torrent, path, version);
        var list = string.Concat(webSeeds.Select(url => $"{url.Length}:{url}"));
        var original = await File.ReadAllBytesAsync(Torrent);
        await File.WriteAllBytesAsync(Torrent, [.. original[..^1], .. Encoding.ASCII.GetBytes($"8:url-listl{list}ee")]);
        return magnet;
    }

    private async Task AddAndCompareAsync(string source, string model, string folder)
    {
        await donor.Swarm[0].AskAsync("add", source, "--name", model, "--licence", "MIT");
        await donor.Swarm[0].AskAsync("restore", model, _work.At("restored"));
        ModelFolder.AssertSame(folder, _work.At("restored"));
    }
}
