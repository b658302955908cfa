using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Tests what <c>follow</c> and <c>add 'ORG/*'</c> publish, and what they must not.</summary>
public sealed class FollowRuleTests
{
    private const int ShardBytes = 200_000;

    [Fact]
    public async Task DryRun_ExplainsEachRepository_AndOneRoundAddsOnlyTheRest()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2);
        await swarm.DonateAsync(0, "100MB");
        var good = Create(swarm, "good", 1);
        var gated = Create(swarm, "gated", 2) with { IsGated = true };
        ModelFolder.Write(swarm.At("half"), "model-00001-of-00003.bin", ShardBytes, 3);
        await using var hub = await HubUnderTest.StartAsync(
            good, gated, new("lab/half", swarm.At("half")), good with { Name = "lab/private", IsPrivate = true },
            good with { Name = "lab/nc", Licence = "cc-by-nc-4.0" }, good with { Name = "lab/good-GGUF" },
            Create(swarm, "large", 4, shards: 9));
        string[] options = ["--hub", hub.Url, "--exclude", "*-gguf", "--max-size", "1MB"];
        Task<RunResult> AddAsync(params string[] arguments) => CommandLineUnderTest.RunAsync(
            ["--state", swarm[0].State, "--json", "add", .. arguments, .. options],
            name => name == "HF_TOKEN" ? hub.Token : null);

        var preview = await swarm[0].AskAsync(["follow", "LAB", "--dry-run", .. options]);

        Assert.Equal(
            "gated=gated good-GGUF=excluded good=ready half=incomplete large=size nc=licence", Describe(preview));
        Assert.Equal(2 * ShardBytes + 791, preview.GetProperty("preview").GetProperty("lacking_bytes").GetInt32());
        // The preview reads configurations for their dependencies, and nothing else.
        var downloads = hub.Log.Where(line => line.StartsWith("signed ", StringComparison.Ordinal));
        Assert.Equal(["config.json"], downloads.Select(line => line.Split(' ')[1]).Distinct());

        (await AddAsync("lab/*")).Succeeded();
        Assert.Equal(["lab/good"], await ListAsync(swarm[0]));
        Assert.DoesNotContain(hub.Log, line => line.EndsWith(" token", StringComparison.Ordinal));

        hub.Collections["fan/best"] = ["lab/gated", "lab/private", "lab/nc"];
        (await AddAsync($"{hub.Url}/collections/fan/best", "--gated")).Succeeded();
        Assert.Equal(["lab/gated", "lab/good"], await ListAsync(swarm[0]));
        Assert.Equal("", Describe(await swarm[0].AskAsync("follow")));
        (await AddAsync($"{hub.Url}/collections/fan/none")).Failed(3, "no-such-source");
    }

    [Fact]
    public async Task Rule_AddsAChangedHeadOnceItIsQuiet_AndOutlivesItsDatabaseAndNetwork()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "100MB");
        var first = Create(swarm, "a", 1);
        await using var hub = await HubUnderTest.StartAsync(first, Create(swarm, "b", 2));
        await swarm[0].AskAsync("follow", "lab", "--hub", hub.Url);
        await ExpectAsync(swarm, 0, "a= b=");

        await swarm[0].AskAsync("withdraw", "lab/b");
        hub.Add(Create(swarm, "a", 1, extra: "README.md"));
        hub.Add(Create(swarm, "b", 3));
        await ExpectAsync(swarm, 0, "a=waiting b=withdrawn");
        hub.Add(first);
        await ExpectAsync(swarm, 0, "a= b=withdrawn");

        await swarm[0].AskAsync("network", "create", "next", "--from-current", "--yes");
        hub.Add(Create(swarm, "a", 1, extra: "tokenizer.json"));
        await ExpectAsync(swarm, 0, "a=waiting b=withdrawn");
        await ExpectAsync(swarm, 0, "a= b=withdrawn");
        // An attached commit is charged when its lookup returns, which is after it has been catalogued.
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("follow")).GetProperty("rules")[0].GetProperty("budget_used_bytes")
                .GetInt32() == 2 * ShardBytes + 791 + "{}".Length,
            "the budget to include the attached commit");

        await swarm[0].TerminateAsync(TimeSpan.FromMinutes(1));
        Assert.NotEmpty(Directory.GetFiles(swarm[0].State, "*.db"));
        foreach (var file in Directory.GetFiles(swarm[0].State, "*.db")) File.Delete(file);
        hub.Add(Create(swarm, "c", 4));
        await swarm[0].RestartAsync();
        await ExpectAsync(swarm, 0, "a= b=withdrawn c=");
        Assert.Equal(["lab/a", "lab/c"], await ListAsync(swarm[0]));

        await swarm[0].AskAsync("network", "leave", "--yes");
        await swarm[0].AskAsync("network", "create", "unrelated");
        Assert.Contains("not in the network", (await swarm[0].RunAsync("follow")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NewRelease_OvertakesTheBackfill_WhichUnfollowCancels()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "100MB");
        await using var hub =
            await HubUnderTest.StartAsync(Create(swarm, "a", 1, shards: 5), Create(swarm, "b", 2, shards: 5));
        var release = new TaskCompletionSource();
        hub.Misbehave =
            HubFaults.Hold(request => request.Path.Contains("of-00005", StringComparison.Ordinal), release.Task);
        await swarm[0].AskAsync("follow", "lab", "--hub", hub.Url);
        await ExpectAsync(swarm, 0, "a=downloading b=downloading");

        hub.Add(Create(swarm, "new", 3));
        await ExpectAsync(swarm, 0, "a=downloading b=downloading new=");

        using var http = new HttpClient();
        Assert.Contains(
            "weightswarm_follow_models{rule=\"lab\",state=\"queued\"} 2",
            await http.GetStringAsync(new Uri($"http://127.0.0.1:{swarm[0].HttpPort}/metrics")),
            StringComparison.Ordinal);
        Assert.Equal(
            1, (await swarm[0].AskAsync("status")).GetProperty("following")[0].GetProperty("preserved").GetInt32());
        Assert.Equal(2, (await swarm[0].AskAsync("unfollow", "lab/*")).GetProperty("notes").GetArrayLength());
        release.SetResult();
        Assert.Equal(1, (await swarm[0].AskAsync("jobs")).GetProperty("jobs").GetArrayLength());
        Assert.Equal(["lab/new"], await ListAsync(swarm[0]));
    }

    [Fact]
    public async Task Download_StaysCancelled_UnderOverlappingRules_AndStopsWhenItsLicenceChanges()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "100MB");
        var relicensed = Create(swarm, "b", 2);
        await using var hub = await HubUnderTest.StartAsync(Create(swarm, "a", 1), relicensed);
        hub.Misbehave = HubFaults.Hold(
            request => request.Path.EndsWith(".bin", StringComparison.Ordinal), new TaskCompletionSource().Task);
        await swarm[0].AskAsync("follow", "lab", "--hub", hub.Url);
        await swarm[0].AskAsync("follow", "lab/a*", "--hub", hub.Url);
        await ExpectAsync(swarm, 0, "a=downloading a=downloading b=downloading");

        hub.Add(Create(swarm, "a", 1, extra: "README.md"));
        hub.Add(relicensed with { Licence = "cc-by-nc-4.0" });
        await ExpectAsync(swarm, 0, "a=downloading a=downloading b=licence");
        await swarm[0].AskAsync("jobs", "cancel", "lab/a");

        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("jobs")).GetProperty("jobs").EnumerateArray()
                .Select(job => job.GetProperty("code").GetString()).SequenceEqual(["unwanted"]),
            "both downloads to end");
        Assert.Equal("a=cancelled a=cancelled b=licence", Describe(await swarm[0].AskAsync("follow")));
    }

    [Fact]
    public async Task Curator_IsHeldToItsBudgetBeforeDownloading_AndResumesInASuccessor()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        await swarm.DonateAsync(1, "100MB");
        await using var hub = await HubUnderTest.StartAsync(Create(swarm, "a", 1), Create(swarm, "b", 2, shards: 4));
        (await swarm[1].RunAsync("follow", "lab", "--hub", hub.Url)).Failed(5, "no-curator");
        await swarm[0].AskAsync("network", "curator", "add", swarm[1].Id, "--budget", "1MB");
        await swarm[1].WaitUntilCuratorAsync();

        await swarm[1].AskAsync("follow", "lab", "--hub", hub.Url);

        await ExpectAsync(swarm, 1, "a= b=curator-budget");
        (await swarm[1].RunAsync("add", "lab/b", "--hub", hub.Url)).Failed(5, "over-budget");
        Assert.DoesNotContain(hub.Log, line => line.Contains("of-00004", StringComparison.Ordinal));

        await swarm.WaitForCopiesAsync(swarm[0], "lab/a", 1);
        await swarm[0].AskAsync("network", "create", "next", "--from-current", "--yes");
        await swarm[1].AskAsync("network", "join", await swarm.InviteAsync(), "--yes");
        await swarm.WaitForPeersAsync(swarm[0], 1);
        await swarm[0].AskAsync("network", "curator", "add", swarm[1].Id);
        await ExpectAsync(swarm, 1, "a= b=");
    }

    private static HubRepository Create(Swarm swarm, string name, int seed, int shards = 2, string extra = "")
    {
        var folder = ModelFolder.Create(swarm.At($"{name}-{seed}{extra}"), seed, shards, ShardBytes);
        if (extra.Length > 0) File.WriteAllText(Path.Combine(folder, extra), "{}");
        return new HubRepository($"lab/{name}", folder);
    }

    /// <summary>Formats each repository as NAME=CODE. A catalogued commit has no code.</summary>
    private static string Describe(JsonElement reply) => string.Join(' ', reply.GetProperty("rules").EnumerateArray()
        .SelectMany(rule => rule.GetProperty("models").EnumerateArray())
        .Select(model => $"{model.GetProperty("name").GetString()![4..]}={model.GetProperty("code").GetString()}")
        .Order(StringComparer.Ordinal));

    private static async Task ExpectAsync(Swarm swarm, int node, string expected)
    {
        var last = (await swarm[node].RunAsync("follow", "--now")).Json;
        await Eventually.True(
            async () => Describe(last = await swarm[node].AskAsync("follow")) == expected, TimeSpan.FromMinutes(2),
            () => $"expected {expected}, but got {Describe(last)}\n{last}\n{swarm[node].LogTail}");
    }

    private static async Task<IEnumerable<string?>> ListAsync(DaemonProcess node) =>
        (await node.AskAsync("ls")).GetProperty("models").EnumerateArray()
            .Where(model => model.GetProperty("state").GetString() == "active")
            .Select(model => model.GetProperty("name").GetString()).Order(StringComparer.Ordinal);
}
