using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Downloaded bytes belong to the file: no interruption and no new commit downloads them again.</summary>
public sealed class DownloadTakeoverTests
{
    private const string Model = "org/m";

    [Fact]
    public async Task ShardedDownload_ThroughAnOutageARestartAndACardEdit_IsSentOnce()
    {
        // Each shard has two ranges. The donation cannot hold the model twice.
        const int Shards = 3, ShardBytes = 17 * ModelFolder.MiB, Bytes = Shards * ShardBytes;
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "70MB");
        var first = Commit(swarm, "first", Shards, ShardBytes, parent: null);
        await using var hub = await HubUnderTest.StartAsync(first);
        var storage = new RationedStorage();
        hub.Misbehave = storage.HandleAsync;
        string[] add = ["add", Model, "--hub", hub.Url];

        var interrupted = swarm[0].RunAsync(add);
        await SendUntilOutageAsync(swarm, storage, Bytes / 5);
        await SendUntilOutageAsync(swarm, storage, Bytes * 2 / 5);
        await swarm[0].StopAsync();
        Assert.NotEqual(0, (await interrupted).ExitCode);
        await swarm[0].RestartAsync();
        await SendUntilOutageAsync(swarm, storage, Bytes * 4 / 5);

        var edited = Commit(swarm, "edited", Shards, ShardBytes, first);
        hub.Add(edited);
        await swarm[0].AskAsync([.. add, "--dry-run"]);
        var repeated = swarm[0].RunAsync(add);
        await swarm.UntilAsync(
            async () => await ListJobsAsync(swarm) is [var only] && GetRevision(only) == edited.Commit,
            "the new job to replace the first");
        storage.Allow(long.MaxValue);
        (await repeated).Succeeded();

        Assert.InRange(storage.SentBytes, Bytes, Bytes * 105L / 100);
        await swarm[0].AssertRestoresAsync(Model, edited.Folder);
        Assert.Empty(Directory.GetDirectories(swarm.GetDonation(0), "org--m@*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task Download_IsTakenOver_AndAShardThatTheLabReplacedIsKept()
    {
        const int Shards = 4, ShardBytes = 5_400_000;
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, slice: "1MiB");
        await swarm.DonateAsync(0, "30MiB");
        var first = Commit(swarm, "first", Shards, ShardBytes, parent: null);
        var (replaced, last) = (GetShard(1, Shards), GetShard(Shards, Shards));
        await using var hub = await HubUnderTest.StartAsync(first);
        var resumed = new TaskCompletionSource();
        hub.Misbehave = HubFaults.Hold(request => request.Path == GetShard(2, Shards), resumed.Task);
        var earlier = swarm[0].RunAsync("add", Model, "--hub", hub.Url);
        await WaitForBytesAsync(swarm, (Shards - 1) * ShardBytes);

        var folder = CreateFolder(swarm, "fixed", Shards, ShardBytes);
        ModelFolder.Write(folder, replaced, ShardBytes, seed: 99);
        hub.Add(new HubRepository(Model, folder, first));
        var later = swarm[0].RunAsync("add", Model, "--hub", hub.Url);
        (await earlier).Failed(1, "cancelled", "a later 'add' has replaced this download");
        resumed.SetResult();
        (await later).Succeeded();

        Assert.Single(hub.Log, line => line.StartsWith($"signed {last}", StringComparison.Ordinal));
        await swarm[0].AssertRestoresAsync(Model, folder);
        var jobs = await ListJobsAsync(swarm);
        Assert.Equal(["failed", "done"], jobs.Select(job => job.GetProperty("state").GetString()));
        var kept = Directory.GetFiles(swarm.At(), replaced, SearchOption.AllDirectories)
            .Single(path => path.Contains($"org--m@{first.Commit}", StringComparison.Ordinal));
        Assert.Equal(first.Read(replaced), await File.ReadAllBytesAsync(kept));
    }

    [Fact]
    public async Task DownloadOfOtherWeights_IsNotReplaced_ThoughItSharesAFile()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "50MB");
        foreach (var (seed, name) in Enumerable.Index(["model-small.bin", "model-large.bin", "model-vision.bin"]))
            ModelFolder.Write(swarm.At("hub"), name, 100_000, seed);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(Model, swarm.At("hub")));
        var resumed = new TaskCompletionSource();
        hub.Misbehave = HubFaults.Hold(request => request.Path == "model-small.bin", resumed.Task);
        string[] add = ["add", Model, "--hub", hub.Url, "--files", "model-vision.bin", "--files"];
        var small = swarm[0].RunAsync([.. add, "model-small.bin"]);
        await WaitForBytesAsync(swarm, 100_000);

        await swarm[0].AskAsync([.. add, "model-large.bin"]);
        resumed.SetResult();

        (await small).Succeeded();
    }

    [Fact]
    public async Task DownloadThatRetriesABrokenFile_GivesItsOtherFilesToOneWithoutIt()
    {
        const string Good = "model.bin", Broken = "z.bin";
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "50MB");
        ModelFolder.Write(swarm.At("hub"), Good, 100_000, seed: 1);
        ModelFolder.Write(swarm.At("hub"), Broken, 100_000, seed: 2);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(Model, swarm.At("hub")));
        var refusals = 0;
        hub.Misbehave = request =>
        {
            if (request is not { Area: "signed", Path: Broken }) return Task.FromResult(false);
            request.Response.StatusCode = 500;
            Interlocked.Increment(ref refusals);
            return Task.FromResult(true);
        };
        var stuck = swarm[0].RunAsync("add", Model, "--hub", hub.Url);
        await WaitForBytesAsync(swarm, 100_000);
        await swarm.UntilAsync(() => Task.FromResult(Volatile.Read(ref refusals) > 2), "the file to be retried");

        await swarm[0].AskAsync("add", Model, "--hub", hub.Url, "--exclude", Broken);

        Assert.Single(hub.Log, line => line.StartsWith($"signed {Good}", StringComparison.Ordinal));
        (await stuck).Failed(1, "cancelled", "a later 'add' has replaced this download");
    }

    private static string GetShard(int number, int shards) =>
        FormattableString.Invariant($"model-{number:00000}-of-{shards:00000}.bin");

    /// <summary>Creates a commit's files, which differ from those of other commits only in the card.</summary>
    private static string CreateFolder(Swarm swarm, string name, int shards, int shardBytes)
    {
        var folder = ModelFolder.Create(swarm.At(name), seed: 3, shards, shardBytes);
        File.WriteAllText(Path.Combine(folder, "README.md"), $"# The {name} card\n");
        return folder;
    }

    private static HubRepository Commit(Swarm swarm, string name, int shards, int shardBytes, HubRepository? parent)
    {
        var commit = new HubRepository(Model, CreateFolder(swarm, name, shards, shardBytes), parent);
        // Hash the files now rather than while the daemon is waiting.
        foreach (var path in commit.Paths) commit.GetEntry(path);
        return commit;
    }

    private static async Task SendUntilOutageAsync(Swarm swarm, RationedStorage storage, long totalBytes)
    {
        storage.Allow(totalBytes);
        await swarm.UntilAsync(() => Task.FromResult(storage.Refusals > 0), "the outage");
        await WaitForBytesAsync(swarm, storage.SentBytes);
    }

    private static Task WaitForBytesAsync(Swarm swarm, long bytes) => swarm.UntilAsync(
        async () => await ListJobsAsync(swarm) is [var job] && job.GetProperty("phase_bytes_done").GetInt64() >= bytes,
        $"{bytes} bytes to arrive");

    private static async Task<List<JsonElement>> ListJobsAsync(Swarm swarm) =>
        [.. (await swarm[0].AskAsync("jobs")).GetProperty("jobs").EnumerateArray()];

    private static string? GetRevision(JsonElement job) => job.GetProperty("revision").GetString();
}
