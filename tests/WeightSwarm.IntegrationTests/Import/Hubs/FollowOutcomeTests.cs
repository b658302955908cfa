using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Tests that a followed release is preserved, whatever the hub and its other repositories do.</summary>
public sealed class FollowOutcomeTests
{
    private const int ShardBytes = 200_000;
    private const StringComparison Ordinal = StringComparison.Ordinal;

    [Fact]
    public async Task FailingFiles_DelayNoOtherRelease_AndTheirCorrectionReusesTheGoodOnes()
    {
        await using var swarm = await StartAsync();
        await using var hub = await HubUnderTest.StartAsync(Create(swarm, "old", 1));
        await FollowAsync(swarm, 0, hub, models: 1);
        var broken = Enumerable.Range(2, 4).Select(seed => Create(swarm, $"broken{seed}", seed, shards: 3)).ToList();
        var unserved = broken.Select(model => model.Read("model-00003-of-00003.bin")).ToList();
        hub.Misbehave = request =>
        {
            var fails = unserved.Exists(content => content.AsSpan().SequenceEqual(request.Content));
            if (fails) request.Response.StatusCode = 500;
            // A wait that was shared with other repositories would outlast the test.
            if (request.Content.AsSpan().SequenceEqual(unserved[1])) request.Response.Headers.RetryAfter = "900";
            return Task.FromResult(fails);
        };
        broken.ForEach(hub.Add);
        await swarm[0].AskAsync("follow", "--now");
        await WaitForProblemAsync(swarm, "lab/broken2 ");

        hub.Add(Create(swarm, "sound", 9));
        await WaitForModelsAsync(swarm, 0, 2);

        int CountGoodShards() => hub.Log.Count(line => line.StartsWith("signed model-00001-of-00003", Ordinal));
        await swarm.UntilAsync(() => Task.FromResult(CountGoodShards() >= broken.Count), "the good shards");
        var (requests, corrected) = (CountGoodShards(), Create(swarm, "corrected", 2, shards: 3).Folder);
        ModelFolder.Write(corrected, "model-00003-of-00003.bin", ShardBytes, seed: 77);
        hub.Add(new HubRepository("lab/broken2", corrected));
        await WaitForModelsAsync(swarm, 0, 3);
        await swarm.UntilAsync(
            async () => !(await ReadProblemsAsync(swarm)).Contains("lab/broken2", Ordinal)
                && Directory.GetDirectories(DonationStructure.GetModelsFolder(swarm.GetDonation(0)), "*broken2*") is [],
            "the superseded download to go");
        Assert.Equal(requests, CountGoodShards());
        await AssertRestoresAsync(swarm, "lab/broken2", corrected);
    }

    [Fact]
    public async Task Proof_IsFetchedBeforeTheFiles_OrElseLater()
    {
        await using var swarm = await StartAsync();
        await using var hub = await HubUnderTest.StartAsync(Create(swarm, "first", 1));
        var isGitDown = false;
        hub.Misbehave = request =>
        {
            // Git goes away with the first weights.
            if (request.Path.EndsWith("-of-00002.bin", Ordinal)) Volatile.Write(ref isGitDown, true);
            var fails = request.Area == "git" && Volatile.Read(ref isGitDown);
            if (fails) request.Response.StatusCode = 503;
            return Task.FromResult(fails);
        };
        await FollowAsync(swarm, 0, hub, models: 1);
        (await swarm[0].RunAsync("show", "lab/first", "--proof")).Succeeded();

        hub.Add(Create(swarm, "second", 2));
        await WaitForModelsAsync(swarm, 0, 2);
        Assert.NotEqual(0, (await swarm[0].RunAsync("show", "lab/second", "--proof")).ExitCode);
        hub.Misbehave = _ => Task.FromResult(false);

        await swarm.UntilAsync(
            async () => (await swarm[0].RunAsync("show", "lab/second", "--proof")).ExitCode == 0, "the proof");
    }

    [Fact]
    public async Task Name_FollowsARevert_AndARenamedLab_WithoutADownload()
    {
        await using var swarm = await StartAsync();
        var first = Create(swarm, "m", 1) with { Id = "1" };
        await using var hub = await HubUnderTest.StartAsync(first);
        await FollowAsync(swarm, 0, hub, models: 1);
        hub.Add(Create(swarm, "second", 2) with { Name = "lab/m", Id = "1" });
        await swarm[0].AskAsync("add", "lab/m", "--hub", hub.Url);
        await swarm[0].AskAsync("follow", "--now");
        var downloads = hub.CountFileRequests(upTo: 1);

        hub.Add(first);
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("show", "lab/m@main")).ToString().Contains(first.Commit, Ordinal)
                && (await swarm[0].AskAsync("follow")).GetProperty("rules")[0].GetProperty("queued").GetInt32() == 0,
            "main to return to the first commit");
        await AssertRestoresAsync(swarm, "lab/m", first.Folder);

        hub.Add(first with { Name = "newlab/m" });
        hub.Renamed["lab/m"] = "newlab/m";
        hub.Remove("lab/m");
        await swarm.UntilAsync(async () => (await swarm[0].RunAsync("show", "newlab/m")).ExitCode == 0, "the new name");
        await AssertRestoresAsync(swarm, "newlab/m", first.Folder);
        Assert.Equal(downloads, hub.CountFileRequests(upTo: 1));

        hub.Add(Create(swarm, "next", 3) with { Name = "newlab/next", Id = "2" });
        await WaitForModelsAsync(swarm, 0, 3);
    }

    [Fact]
    public async Task TwoCurators_SignEachModelOnce()
    {
        await using var swarm = await StartAsync(nodes: 2);
        await swarm[0].AskAsync("network", "curator", "add", swarm[1].Id);
        await swarm[1].WaitUntilCuratorAsync();
        await using var hub = await HubUnderTest.StartAsync(Create(swarm, "a", 1));
        var both = new TaskCompletionSource();
        hub.Misbehave = HubFaults.Hold(request => request.Path.EndsWith(".bin", Ordinal), both.Task);
        foreach (var node in swarm.Nodes) await node.AskAsync("follow", "lab", "--hub", hub.Url);
        await swarm.UntilAsync(() => Task.FromResult(hub.CountFileRequests(upTo: 1) >= 4), "both downloads");

        both.SetResult();

        foreach (var node in swarm.Nodes) await WaitForJobsAsync(swarm, node);
        await WaitForModelsAsync(swarm, 1, 1);
        // Only an author can withdraw an entry, and it then leaves the catalogue unless another one has signed it too.
        var withdrawal = await swarm[1].RunAsync("withdraw", "lab/a");
        if (withdrawal.ExitCode != 0) withdrawal.Failed(5, "not-yours");
        else Assert.DoesNotContain("\"active\"", $"{await swarm[1].AskAsync("ls")}", Ordinal);
    }

    [Fact]
    public async Task Download_Stops_WhenAnotherCuratorHasCataloguedIt_WhichUsesTheBudgetOfBoth()
    {
        await using var swarm = await StartAsync(nodes: 2);
        await swarm[0].AskAsync("network", "curator", "add", swarm[1].Id);
        await swarm[1].WaitUntilCuratorAsync();
        HubRepository[] models = [Create(swarm, "a", 1), Create(swarm, "b", 2), Create(swarm, "c", 3)];
        await using HubUnderTest fast = await HubUnderTest.StartAsync(models),
            stalled = await HubUnderTest.StartAsync(models);
        stalled.Misbehave =
            HubFaults.Hold(request => request.Path.EndsWith(".bin", Ordinal), new TaskCompletionSource().Task);
        // The older models' share of the budget has room for one of them.
        await swarm[1].AskAsync("follow", "lab", "--hub", stalled.Url, "--budget", "800kB");
        await swarm.UntilAsync(() => Task.FromResult(stalled.CountFileRequests(upTo: 1) >= 2), "the download");

        await swarm[0].AskAsync("follow", "lab", "--hub", fast.Url, "--budget", "800kB");

        await WaitForModelsAsync(swarm, 1, 1);
        foreach (var node in swarm.Nodes)
        {
            await WaitForJobsAsync(swarm, node);
            var rule = (await node.AskAsync("follow")).GetProperty("rules")[0];
            var codes = rule.GetProperty("models").EnumerateArray().Select(one => $"{one.GetProperty("code")}");
            Assert.Equal(["", "budget", "budget"], codes.Order(StringComparer.Ordinal));
        }
        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("jobs")).GetProperty("jobs").GetArrayLength() == 0,
            "the stopped download to be deleted");
    }

    [Fact]
    public async Task PublicCommit_IsPreservedAsReleased_ButASecretOnlyOnRequest()
    {
        await using var swarm = await StartAsync();
        var folder = swarm.At("blemished");
        GeneratedRepository.WriteWeights(folder, "model.safetensors", new Random(1));
        GeneratedRepository.Write(folder, "pytorch_model-00001-of-00002.bin", "old");
        GeneratedRepository.Write(folder, "training_args.bin", "");
        GeneratedRepository.Write(folder, "samples.jsonl", $"login('hf_{new string('k', 34)}')");
        GeneratedRepository.Write(folder, "LICENSE", "Apache License\nVersion 2.0, January 2004");
        var model = new HubRepository("lab/m", folder) { Licence = "" };
        await using var hub = await HubUnderTest.StartAsync(model, model with { Name = "datasets/lab/m" });

        await FollowAsync(swarm, 0, hub, models: 1);
        await swarm[0].AskAsync("add", $"{hub.Url}/datasets/lab/m", "--include", "samples.jsonl");

        await swarm[0].WaitForLogAsync("'samples.jsonl' (contains a Hugging Face access token)");
        await AssertRestoresAsync(swarm, "datasets/lab/m", folder);
        using var http = new HttpClient();
        Assert.Equal(
            model.Read("samples.jsonl"),
            await http.GetByteArrayAsync(
                new Uri($"http://127.0.0.1:{swarm[0].HttpPort}/datasets/lab/m/resolve/main/samples.jsonl")));
        File.Delete(Path.Combine(folder, "samples.jsonl"));
        await AssertRestoresAsync(swarm, "lab/m", folder);
    }

    [Fact]
    public async Task DecidedLicence_Holds_UntilItsTagOrFileChanges()
    {
        await using var swarm = await StartAsync();
        HubRepository Commit(int seed, string tag = "other", string terms = "Acme Model Terms")
        {
            var folder = Create(swarm, $"commit{seed}", seed).Folder;
            GeneratedRepository.Write(folder, "LICENSE", terms);
            return new HubRepository("lab/m", folder) { Licence = tag };
        }
        await using var hub = await HubUnderTest.StartAsync(Commit(1));
        async Task<string> PreviewAsync(HubRepository commit)
        {
            hub.Add(commit);
            return $"{await swarm[0].AskAsync("add", "lab/m", "--hub", hub.Url, "--dry-run")}";
        }
        await swarm[0].AskAsync("add", "lab/m", "--hub", hub.Url, "--licence", "LicenseRef-acme");

        Assert.DoesNotContain("LicenseRef-acme", await PreviewAsync(Commit(2, tag: "gemma")), Ordinal);
        Assert.DoesNotContain("LicenseRef-acme", await PreviewAsync(Commit(3, terms: "Acme Other Terms")), Ordinal);
        Assert.Contains("LicenseRef-acme", await PreviewAsync(Commit(4)), Ordinal);
        // This is one round of a follow rule, without its wait for further commits.
        await swarm[0].AskAsync("add", "lab/*", "--hub", hub.Url);
        await WaitForModelsAsync(swarm, 0, 2);
    }

    private static async Task<Swarm> StartAsync(int nodes = 1)
    {
        var swarm = await Swarm.StartAsync(nodes, copies: 1);
        for (var node = 0; node < nodes; node++) await swarm.DonateAsync(node, "100MB");
        return swarm;
    }

    private static HubRepository Create(Swarm swarm, string name, int seed, int shards = 2) =>
        new($"lab/{name}", ModelFolder.Create(swarm.At("hub", name), seed, shards, ShardBytes));

    private static async Task FollowAsync(Swarm swarm, int node, HubUnderTest hub, int models)
    {
        await swarm[node].AskAsync("follow", "lab", "--hub", hub.Url);
        await WaitForModelsAsync(swarm, node, models);
    }

    private static Task WaitForModelsAsync(Swarm swarm, int node, int count) => swarm.UntilAsync(
        async () => (await swarm[node].AskAsync("ls")).GetProperty("models").GetArrayLength() == count,
        $"{count} models");

    private static Task WaitForJobsAsync(Swarm swarm, DaemonProcess node) => swarm.UntilAsync(
        async () => (await node.AskAsync("jobs")).GetProperty("jobs").EnumerateArray()
            .All(job => job.GetProperty("state").ValueEquals("done")),
        $"the jobs of {node.Id} to end");

    private static async Task<string> ReadProblemsAsync(Swarm swarm) => string.Join(
        '\n', (await swarm[0].AskAsync("status")).GetProperty("troubles").EnumerateArray()
            .Where(IsAboutAdding).Select(problem => problem.ToString()));

    private static bool IsAboutAdding(JsonElement problem) =>
        problem.GetProperty("name").GetString() is "model-not-added" or "follow-missed";

    private static Task WaitForProblemAsync(Swarm swarm, string text) => swarm.UntilAsync(
        async () => (await ReadProblemsAsync(swarm)).Contains(text, Ordinal), $"a problem that says '{text}'");

    private static async Task AssertRestoresAsync(Swarm swarm, string name, string original)
    {
        await swarm[0].AskAsync("restore", name, swarm.At("restored", name));
        ModelFolder.AssertSame(original, swarm.At("restored", name));
    }
}
