using System.Text.Json;
using Microsoft.AspNetCore.Http;
using WeightSwarm.IntegrationTests.Node.Notifications;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>A model is found, and compared with its origin, under the names by which it was added.</summary>
public sealed class ModelAliasTests
{
    private const string Model = "org/m";

    [Fact]
    public async Task BranchOrFormerName_ResolvesToTheRevisionAddedUnderIt()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var (first, second) = (CreateRepository(swarm, Model, 1), CreateRepository(swarm, Model, 2));
        await using var hub = await HubUnderTest.StartAsync(first);
        await swarm.DonateAsync(0, "100MB");
        Task AddAsync(string name) => swarm[0].AskAsync("add", name, "--hub", hub.Url);
        async Task<string?> FindAsync(string name) =>
            (await swarm[0].AskAsync("show", name)).GetProperty("model").GetProperty("revision").GetString();

        await AddAsync(Model);
        hub.Add(second);
        ServeBranch(hub, Model, first);
        await AddAsync($"{Model}@{second.Commit}");
        Assert.Equal(first.Commit, await FindAsync(Model));

        ServeBranch(hub, Model, second);
        hub.Renamed["was/m"] = Model;
        await AddAsync("was/m");
        Assert.Equal(second.Commit, await FindAsync("was/m@main"));

        ServeBranch(hub, "revision/v1", first);
        await AddAsync($"{Model}@v1");
        Assert.Equal(first.Commit, await FindAsync($"{Model}@v1"));
        Assert.Equal(second.Commit, await FindAsync(Model));

        var reverted = first with { Commit = new string('c', 40) };
        hub.Add(reverted);
        ServeBranch(hub, Model, reverted);
        await AddAsync(Model);
        Assert.Equal(reverted.Commit, await FindAsync(Model));
        Assert.Equal(2, (await swarm[0].AskAsync("ls")).GetProperty("models").GetArrayLength());
    }

    [Fact]
    public async Task Checkpoint_IsNotMain_AndCommitsWithItsFilesAreFound()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var (step, main) = (CreateRepository(swarm, Model, 1), CreateRepository(swarm, Model, 2));
        await using var hub = await HubUnderTest.StartAsync(step);
        await swarm.DonateAsync(0, "100MB");
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{swarm[0].HttpPort}") };
        async Task<string?> ResolveAsync(string name, string revision)
        {
            using var reply = await client.GetAsync($"/{name}/resolve/{revision}/{step.Paths[^1]}");
            return reply.IsSuccessStatusCode ? reply.Headers.GetValues("X-Repo-Commit").Single() : null;
        }

        ServeBranch(hub, Model, main);
        await swarm[0].AskAsync("add", $"{Model}@{step.Commit}", "--hub", hub.Url);
        Assert.Null(await ResolveAsync(Model, "main"));
        (await swarm[0].RunAsync("show", $"{Model}@main")).Failed(3, "no-such-model", step.Commit[..12]);

        foreach (var (name, commit) in new[] { (Model, new string('c', 40)), ("mirror/copy", new string('d', 40)) })
        {
            hub.Add(step with { Name = name, Commit = commit });
            ServeBranch(hub, name, step with { Name = name, Commit = commit });
            await swarm[0].AskAsync("add", name, "--hub", hub.Url);

            Assert.NotNull(await ResolveAsync(name, "main"));
            Assert.Equal(commit, await ResolveAsync(name, commit));
            await swarm[0].AskAsync("find", commit);
            await swarm[0].AskAsync("restore", $"{name}@{commit[..8]}", swarm.At(commit));
            await swarm[0].AskAsync("export", $"{name}@{commit}", "--to", "hf-cache", swarm.At("cache"));
            Assert.Single(Directory.GetDirectories(swarm.At("cache"), commit, SearchOption.AllDirectories));
        }
    }

    [Fact]
    public async Task ProvedEntry_WinsOverALargerOneThatClaimsItsCommit()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var (real, other) = (CreateRepository(swarm, Model, 1), CreateRepository(swarm, Model, 2));
        ModelFolder.Write(other.Folder, "extra.bin", 20_000, seed: 3);
        await using var hub = await HubUnderTest.StartAsync(real);
        await swarm.DonateAsync(0, "100MB");
        await swarm.AddAsync(0, other.Folder, Model, "--revision", real.Commit);
        await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{swarm[0].HttpPort}") };

        foreach (var path in real.Paths)
            Assert.Equal(real.Read(path), await client.GetByteArrayAsync($"/{Model}/resolve/main/{path}"));
        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetStringAsync($"/{Model}/resolve/main/extra.bin"));
        await swarm[0].AskAsync("restore", Model, swarm.At("out"), "--files", "**");
        ModelFolder.AssertSame(real.Folder, swarm.At("out"));
        Assert.Equal([false, true], (await swarm[0].AskAsync("find", Model)).GetProperty("found").EnumerateArray()
            .Select(found => found.GetProperty("superseded").GetBoolean()));
    }

    [Fact]
    public async Task Restore_ChoosesTheSelectionThatHasTheFiles()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        ModelFolder.Write(swarm.At("hub"), "a.bin", 20_000, seed: 1);
        ModelFolder.Write(swarm.At("hub"), "b.bin", 30_000, seed: 2);
        var token = $"{{\"note\": \"hf_{new string('k', 34)}\"}}";
        await File.WriteAllTextAsync(swarm.At("hub/config.json"), token);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(Model, swarm.At("hub")));
        await swarm.DonateAsync(0, "100MB");
        await swarm[0].AskAsync("add", Model, "--hub", hub.Url, "--files", "a.bin");
        await swarm[0].AskAsync(
            "add", Model, "--hub", hub.Url, "--files", "b.bin", "--files", "config.json", "--include", "config.json");

        await swarm[0].AskAsync("restore", Model, swarm.At("out"), "--files", "a.bin");
        await swarm[0].AskAsync("restore", Model, swarm.At("out"), "--files", "*.json");

        Assert.Equal(["a.bin", "config.json"], Directory.GetFiles(swarm.At("out")).Select(Path.GetFileName).Order());
        await swarm[0].AskAsync("restore", Model, swarm.At("both"), "--files", "a.*", "--files", "b.*");
        Assert.Equal(["a.bin", "b.bin"], Directory.GetFiles(swarm.At("both")).Select(Path.GetFileName).Order());
        (await swarm[0].RunAsync("restore", $"{Model}:Q4_0", swarm.At("out"))).Failed(3, "no-such-file", "Q4_0");
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task Origin_OfABranchOrAlwaysGatedModel_IsReportedUnchangedUntilRemoved()
    {
        await using var swarm = await Swarm.StartAsync(
            nodes: 1, copies: 1, start: new DaemonStart { Options = ["--local-origins"] });
        var (branch, gated) =
            (CreateRepository(swarm, Model, 1), CreateRepository(swarm, "org/gated", 2) with { IsGated = true });
        await using var hub = await HubUnderTest.StartAsync(branch, gated);
        ServeBranch(hub, "revision/step1000", branch);
        await swarm.DonateAsync(0, "100MB");
        await swarm[0].AskAsync("add", $"{Model}@step1000", "--hub", hub.Url);
        await swarm.AddAsync(0, gated.Folder, gated.Name, "--origin", $"{hub.Url}/org/gated/resolve/{gated.Commit}/");
        hub.Add(CreateRepository(swarm, Model, 3));
        var changed = DateTimeOffset.UtcNow;

        await swarm.UntilAsync(
            async () => await GetOriginAsync(swarm, Model) is { ValueKind: JsonValueKind.Object } origin
                && origin.GetProperty("looked_at").GetDateTimeOffset() > changed
                && (await GetOriginAsync(swarm, gated.Name)).ValueKind == JsonValueKind.Object,
            "both origins to be checked", Model);
        foreach (var name in new[] { Model, gated.Name })
            Assert.Equal("there", (await GetOriginAsync(swarm, name)).GetProperty("state").GetString());

        await using var chat = await WebhookSink.StartAsync();
        await swarm[0].AskAsync("notify", "add", chat.Address);
        hub.Remove(gated.Name);
        await swarm.UntilAsync(
            () => Task.FromResult(chat.ReportedProblems.Contains("origin-changed")), "a notification", gated.Name);
    }

    private static async Task<JsonElement> GetOriginAsync(Swarm swarm, string model) =>
        (await swarm[0].RunAsync("health", model)).Json.GetProperty("models")[0].GetProperty("origin");

    private static void ServeBranch(HubUnderTest hub, string page, HubRepository head) =>
        hub.Misbehave = async request =>
        {
            var path = request.Context.Request.Path.Value!;
            if (path.EndsWith($"/{page}", StringComparison.Ordinal))
                await request.Response.WriteAsJsonAsync(head.GetInfo());
            else if (path.EndsWith($"/tree/{head.Commit}", StringComparison.Ordinal))
                await request.Response.WriteAsJsonAsync(head.Paths.Select(head.GetEntry));
            return request.Response.HasStarted;
        };

    private static HubRepository CreateRepository(Swarm swarm, string name, int seed) =>
        new(name, ModelFolder.Create(swarm.At($"hub{seed}"), seed, shards: 1, 200_000));
}
