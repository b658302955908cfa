using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Tests <c>add ORG/MODEL</c>, which downloads a model from Hugging Face given only its name.</summary>
public sealed class AddFromHubTests
{
    private const string Model = "org/Model-1", SecondShard = "model-00002-of-00002.bin";

    [Fact]
    [Trait("takes", "short")]
    public async Task HubModel_IsDownloadedAddedAndReplicated()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var repository = CreateRepository(swarm);
        await using var hub = await HubUnderTest.StartAsync(repository);
        await swarm.DonateAsync(0, "100MB");
        await swarm.DonateAsync(1, "100MB");

        var added = (await swarm[0].AskAsync("add", Model, "--hub", hub.Url)).GetProperty("model");

        Assert.Equal(Model, added.GetProperty("name").GetString());
        Assert.Equal(repository.Commit, added.GetProperty("revision").GetString());
        Assert.Equal("Apache-2.0", added.GetProperty("licence").GetString());
        Assert.Equal($"{hub.Url}/{Model}/resolve/{repository.Commit}/", added.GetProperty("origin").GetString());
        // For a torrent named after its commit, the BEP 19 web seed paths match the hub's URLs.
        var magnet = (await swarm[0].AskAsync("show", Model)).GetProperty("magnet").GetString();
        Assert.EndsWith(
            $"&ws={Uri.EscapeDataString($"{hub.Url}/{Model}/resolve/")}", magnet, StringComparison.Ordinal);
        Assert.Equal("done", (await GetJobAsync(swarm[0])).GetProperty("state").GetString());
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(repository.Folder, swarm.At("restored"));

        // Adding it again downloads nothing, and adding the local folder gives the same model.
        var requests = hub.CountRequests("resolve");
        Assert.True((await swarm[1].AskAsync("add", Model, "--hub", hub.Url)).GetProperty("preserved").GetBoolean());
        Assert.Equal(requests, hub.CountRequests("resolve"));
        var joined = await swarm.AddAsync(1, repository.Folder, Model, "--revision", repository.Commit);
        Assert.True(joined.GetProperty("existing").GetBoolean());
    }

    [Fact]
    public async Task Download_Resumes_AfterCommandAndDaemonAreKilled()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var repository = CreateRepository(swarm);
        await using var hub = await HubUnderTest.StartAsync(repository);
        await swarm.DonateAsync(0, "100MB");
        var release = new TaskCompletionSource();
        hub.Misbehave = HubFaults.Hold(request => request.Path == SecondShard, release.Task);
        using var interrupt = new CancellationTokenSource();

        var command = CommandLineUnderTest.RunAsync(
            ["--state", swarm[0].State, "--json", "add", Model, "--hub", hub.Url], interrupt: interrupt.Token);
        await WaitForSavedRangesAsync(swarm, repository, "model-00001-of-00002.bin", ranges: 1);
        await interrupt.CancelAsync();
        (await command).Failed(130, "interrupted", "weightswarm jobs cancel 1");
        await swarm[0].KillAsync();
        var requests = CountFirstShardRequests(hub);
        release.SetResult();
        await swarm[0].RestartAsync();

        await swarm.UntilAsync(
            async () => (await GetJobAsync(swarm[0])).GetProperty("state").GetString() == "done", "the job to finish");
        Assert.Equal(requests, CountFirstShardRequests(hub));
        await swarm.WaitForCopiesAsync(swarm[0], Model, 1);
        await swarm[0].AskAsync("verify", Model);
    }

    [Fact]
    public async Task LargeFileRanges_SurviveDaemonKill()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var folder = ModelFolder.Create(swarm.At("hub"), seed: 9, shards: 1, 40 * ModelFolder.MiB);
        var repository = new HubRepository(Model, folder);
        // Hash the files now rather than while the daemon is waiting.
        foreach (var path in repository.Paths) repository.GetEntry(path);
        await using var hub = await HubUnderTest.StartAsync(repository);
        await swarm.DonateAsync(0, "100MB");
        var release = new TaskCompletionSource();
        hub.Misbehave = HubFaults.Hold(request => request.First >= 32 * ModelFolder.MiB, release.Task);

        var command = swarm[0].RunAsync("add", Model, "--hub", hub.Url);
        await WaitForSavedRangesAsync(
            swarm, repository, repository.Paths.Single(path => path.EndsWith(".bin", StringComparison.Ordinal)),
            ranges: 2);
        await swarm[0].KillAsync();
        Assert.NotEqual(0, (await command).ExitCode);
        var requests = hub.CountFileRequests(upTo: 32 * ModelFolder.MiB);
        release.SetResult();
        await swarm[0].RestartAsync();

        await swarm.WaitForCopiesAsync(swarm[0], Model, 1);
        Assert.Equal(requests, hub.CountFileRequests(upTo: 32 * ModelFolder.MiB));
        await swarm[0].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
    }

    [Fact]
    public async Task Download_StopsWhenTheNetworkChanges_AndAnIgnoredCopiesOptionIsReported()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var repository = CreateRepository(swarm);
        await using var hub = await HubUnderTest.StartAsync(repository);
        await swarm.DonateAsync(0, "100MB");
        var release = new TaskCompletionSource();
        hub.Misbehave = HubFaults.Hold(request => request.Path == SecondShard, release.Task);
        var command = swarm[0].RunAsync("add", Model, "--hub", hub.Url);
        await WaitForSavedRangesAsync(swarm, repository, "model-00001-of-00002.bin", ranges: 1);

        await swarm[0].AskAsync("network", "create", "next", "--from-current", "--yes");

        (await command).Failed(7, "network-changed", Model);
        var requests = CountFirstShardRequests(hub);
        release.SetResult();
        await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        Assert.Equal(requests, CountFirstShardRequests(hub));
        var again = await swarm[0].AskAsync("add", Model, "--hub", hub.Url, "--copies", "3");
        Assert.Contains("network set --model", again.GetProperty("notes").ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cancel_EndsTheJob_AndDeletesWhatItHasFetched()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var hub = await HubUnderTest.StartAsync(CreateRepository(swarm));
        await swarm.DonateAsync(0, "100MB");
        hub.Misbehave = HubFaults.Hold(request => request.Path == SecondShard, new TaskCompletionSource().Task);
        var command = swarm[0].RunAsync("add", Model, "--hub", hub.Url);
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("jobs")).GetProperty("jobs").GetArrayLength() == 1, "the job");

        var left = await swarm[0].AskAsync("jobs", "cancel", "org/model-1");

        Assert.Empty(left.GetProperty("jobs").EnumerateArray());
        (await command).Failed(1, "cancelled", Model);
        Assert.Empty(Directory.EnumerateFileSystemEntries(Path.Combine(swarm.GetDonation(0), "models")));
        (await swarm[0].RunAsync("jobs", "cancel", "1")).Failed(3, "no-such-job", "weightswarm jobs");
    }

    [Fact]
    public async Task GatedDownload_AfterRestart_WaitsForToken()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var hub = await HubUnderTest.StartAsync(CreateRepository(swarm) with { IsGated = true });
        await swarm.DonateAsync(0, "100MB");
        Task<RunResult> AddAsync() => CommandLineUnderTest.RunAsync(
            ["--state", swarm[0].State, "--json", "add", Model, "--hub", hub.Url],
            name => name == "HF_TOKEN" ? hub.Token : null);
        var release = new TaskCompletionSource();
        hub.Misbehave = HubFaults.Hold(request => request.Path == SecondShard, release.Task);
        var command = AddAsync();
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("jobs")).GetProperty("jobs").GetArrayLength() == 1, "the job");
        await swarm[0].KillAsync();
        await command;
        release.SetResult();
        await swarm[0].RestartAsync();

        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("status")).GetProperty("warnings").EnumerateArray()
                .Any(warning => warning.GetString()!.Contains("HF_TOKEN", StringComparison.Ordinal)), "the warning");
        (await AddAsync()).Succeeded();
        Assert.Empty((await swarm[0].AskAsync("status")).GetProperty("warnings").EnumerateArray());
    }

    [Fact]
    public async Task Add_SeveralModelsWithSelectedFiles_CreatesSeparateRevisions()
    {
        const string Other = "org/Model-2";
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        var repository = CreateRepository(swarm);
        // With the same files, whichever download ends later could join the other's model.
        foreach (var path in repository.Paths) ModelFolder.Write(swarm.At("other"), path, 100_000, seed: 77);
        var other = new HubRepository(Other, swarm.At("other"));
        await using var hub = await HubUnderTest.StartAsync(repository, other);
        await swarm.DonateAsync(0, "100MB");
        await swarm.DonateAsync(1, "100MB");

        var list = swarm.At("models.txt");
        await File.WriteAllLinesAsync(list, ["# Those of my shelf", "", Model, $"  {Other}  # the small one"]);

        var both = (await swarm[0].AskAsync("add", Model, "--from", list, "--files", SecondShard, "--hub", hub.Url))
            .GetProperty("models").EnumerateArray().Select(added => added.GetProperty("model")).ToList();

        Assert.Equal([Model, Other], both.Select(model => model.GetProperty("name").GetString()));
        Assert.All(both, model => Assert.Equal(1, model.GetProperty("files").GetInt32()));
        Assert.Equal(
            [$"{repository.Commit}+", $"{other.Commit}+"],
            both.Select(model => model.GetProperty("revision").GetString()![..41]));
        Assert.DoesNotContain(hub.Log, line => line.Contains("model-00001", StringComparison.Ordinal));

        await swarm[0].AskAsync("jobs", "cancel", Other);
        Assert.Equal(Model, (await GetJobAsync(swarm[0])).GetProperty("model").GetString());
    }

    [Fact]
    public async Task Hub_WithWrongBytes_IsRetriedOnce_ThenJobFails()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var hub = await HubUnderTest.StartAsync(CreateRepository(swarm));
        await swarm.DonateAsync(0, "100MB");
        hub.Misbehave = HubFaults.WrongByte(SecondShard, times: 2);
        (await swarm[0].RunAsync("add", Model, "--hub", hub.Url)).Failed(6, "wrong-bytes", SecondShard, "SHA-256");
        Assert.Equal("failed", (await GetJobAsync(swarm[0])).GetProperty("state").GetString());

        hub.Misbehave = HubFaults.WrongByte(SecondShard, times: 1);
        await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        Assert.Equal("done", (await GetJobAsync(swarm[0])).GetProperty("state").GetString());
    }

    /// <summary>
    /// Waits until the first ranges of a file are durably on disk, so that a restart will not request them.
    /// </summary>
    private static Task WaitForSavedRangesAsync(Swarm swarm, HubRepository repository, string file, int ranges)
    {
        var log = Path.Combine(swarm.GetDonation(0), "models", $"org--Model-1@{repository.Commit}", "ranges");
        var number = repository.Paths.ToList().IndexOf(file);
        var lines = Enumerable.Range(0, ranges).Select(range => $"{number} {range}").ToList();
        return swarm.CatchAsync(
            () => Task.FromResult(File.Exists(log) && lines.TrueForAll(File.ReadLines(log).Contains)),
            $"{ranges} ranges of {file}");
    }

    private static HubRepository CreateRepository(Swarm swarm) =>
        new(Model, ModelFolder.Create(swarm.At("hub"), seed: 7, shards: 2, 2 * ModelFolder.MiB));

    private static int CountFirstShardRequests(HubUnderTest hub) =>
        hub.Log.Count(line => line.StartsWith("signed model-00001", StringComparison.Ordinal));

    private static async Task<JsonElement> GetJobAsync(DaemonProcess node) =>
        (await node.AskAsync("jobs")).GetProperty("jobs").EnumerateArray().Single();
}
