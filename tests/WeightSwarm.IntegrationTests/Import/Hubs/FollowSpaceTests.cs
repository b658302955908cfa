using System.Text.Json.Nodes;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>A curator with a small disk follows a lab.</summary>
public sealed class FollowSpaceTests
{
    private const int DonatedBytes = 8 * ModelFolder.MiB;
    private const StringComparison Ordinal = StringComparison.Ordinal;

    private int _seed;

    [Fact]
    [Trait("takes", "long")]
    public async Task LabOfThreeTimesTheDonation_IsRestoredOnAFourthNode_AfterTheLabDeletesEverything()
    {
        await using var swarm = await StartAsync(nodes: 3, copies: 5);
        List<HubRepository> models = [.. Enumerable.Range(0, 12).Select(i => CreateModel(swarm, $"old{i}"))];
        var (hidden, secret) = (CreateModel(swarm, "hidden"), CreateModel(swarm, "secret"));
        await using var hub = await HubUnderTest.StartAsync(
            [.. models, hidden with { IsPrivate = true }, secret with { IsPrivate = true }]);
        await swarm[0].AskAsync("follow", "lab", "--hub", hub.Url, "--copies", "2", "--yes");
        await WaitForModelsAsync(swarm, 7);
        await swarm[0].KillAsync();
        await swarm[0].RestartAsync();
        await WaitForModelsAsync(swarm, models.Count);

        var upload = CreateModel(swarm, "upload");
        foreach (var absent in new[] { "model-", "model-00002" })
        {
            await CommitAsync(swarm, hub, Copy(swarm, upload, path => !path.Contains(absent, Ordinal)));
            await WaitForCodeAsync(swarm, upload, "incomplete");
        }
        var abandoned = CreateModel(swarm, "abandoned");
        await CommitAsync(swarm, hub, Copy(swarm, abandoned, path => !path.Contains("-00001-", Ordinal)));
        await WaitForCodeAsync(swarm, abandoned, "incomplete");
        await CommitAsync(swarm, hub, upload);
        await CommitAsync(swarm, hub, hidden);
        models.AddRange(upload, hidden);
        await WaitForModelsAsync(swarm, models.Count);
        foreach (var model in models) await swarm.WaitForCopiesAsync(swarm[0], model.Name, 1);
        foreach (var name in models.Select(model => model.Name).Concat([secret.Name, abandoned.Name]))
            hub.Remove(name);
        await swarm[0].RunAsync("follow", "--now");

        await swarm.AddNodesAsync(1);
        await swarm.JoinAsync([swarm[3]]);
        await swarm.UntilAsync(async () => (await ListAsync(swarm[3])).Count >= models.Count, "the catalogue");
        foreach (var model in models)
        {
            await swarm[3].AskAsync("restore", model.Name, swarm.At("restored", model.Name));
            ModelFolder.AssertSame(model.Folder, swarm.At("restored", model.Name));
        }
        Assert.Equal(models.Select(model => model.Commit).Order(), (await ListAsync(swarm[3])).Order());
    }

    [Fact]
    public async Task CuratorWithAFullDonation_AddsANewRelease_AndGivesUpNothing()
    {
        await using var swarm = await StartAsync(nodes: 2, copies: 2);
        var own = CreateModel(swarm, "own", shards: 7);
        await using var hub = await HubUnderTest.StartAsync(own);
        await swarm[0].AskAsync("follow", "lab", "--hub", hub.Url, "--yes");
        await swarm.WaitForCopiesAsync(swarm[0], own.Name, 2);
        var release = CreateModel(swarm, "release", shards: 12);

        await CommitAsync(swarm, hub, release);
        await swarm.WaitForCopiesAsync(swarm[0], release.Name, 1);

        hub.Remove(release.Name);
        await swarm[0].AskAsync("restore", release.Name, swarm.At("restored"));
        ModelFolder.AssertSame(release.Folder, swarm.At("restored"));
        Assert.DoesNotContain("to the trash", swarm[0].Log, Ordinal);
        await WaitForModelsAsync(swarm, 2);
    }

    [Fact]
    public async Task NewRelease_TakesTheSpaceOfABackfill_WhoseFilesAreKeptWhenItFails()
    {
        await using var swarm = await StartAsync(nodes: 1, copies: 1);
        var (old, deleted) = (CreateModel(swarm, "old", shards: 5), new TaskCompletionSource());
        await using var hub = await HubUnderTest.StartAsync(old);
        var hold = HubFaults.Hold(request => request.Path.Contains("-of-00005", Ordinal), deleted.Task);
        hub.Misbehave = async request =>
        {
            if (!deleted.Task.IsCompleted || !request.Path.Contains("00001-of-00005", Ordinal))
                return await hold(request);
            request.Response.StatusCode = 404;
            return true;
        };
        await swarm[0].AskAsync("follow", "lab", "--hub", hub.Url, "--yes");
        await swarm.UntilAsync(() => Task.FromResult(hub.CountFileRequests(upTo: 1) >= 5), "the backfill's requests");

        await CommitAsync(swarm, hub, CreateModel(swarm, "new", shards: 4));
        await WaitForModelsAsync(swarm, 1);

        deleted.SetResult();
        await swarm.DonateAsync(0, "20MiB");
        await WaitForProblemAsync(swarm, $"{old.Paths.Count - 1} of {old.Paths.Count} files arrived");
        hub.Remove(old.Name);
        await swarm[0].RunAsync("follow", "--now");
        await WaitForCodeAsync(swarm, old, "gone");
        await WaitForProblemAsync(swarm, "the download is kept in");
        await swarm[0].KillAsync();
        foreach (var job in Directory.GetFiles(Path.Combine(swarm[0].State, "jobs"), "*.json"))
        {
            var stored = JsonNode.Parse(await File.ReadAllTextAsync(job))!;
            stored["EndedMs"] = 1;
            await File.WriteAllTextAsync(job, stored.ToJsonString());
        }
        await swarm[0].RestartAsync();
        await WaitForProblemAsync(swarm, "the download is kept in");
    }

    [Fact]
    public async Task SupersededDownload_KeepsItsCompleteWeights_UntilAStoredModelHasThem()
    {
        await using var swarm = await StartAsync(nodes: 1, copies: 1);
        var old = CreateModel(swarm, "model");
        await using var hub = await HubUnderTest.StartAsync(old);
        hub.Misbehave = request =>
        {
            var isGone = request.Content.SequenceEqual(old.Read("model-00001-of-00002.bin"));
            if (isGone) request.Response.StatusCode = 404;
            return Task.FromResult(isGone);
        };
        await swarm[0].AskAsync("follow", "lab", "--hub", hub.Url, "--yes");
        await WaitForProblemAsync(swarm, "the download is kept in");
        var shard = Directory.GetFiles(swarm.GetDonation(0), "*00002-of*", SearchOption.AllDirectories).Single();

        await CommitAsync(swarm, hub, CreateModel(swarm, "retrained") with { Name = old.Name });
        await WaitForModelsAsync(swarm, 1);
        await swarm[0].WaitForLogAsync("Keeping the superseded download");
        Assert.Equal(old.Read(Path.GetFileName(shard)), await File.ReadAllBytesAsync(shard));

        await swarm.AddAsync(0, old.Folder, "own/model");
        await swarm.UntilAsync(() => Task.FromResult(!File.Exists(shard)), "the duplicate to go");
    }

    private static async Task<Swarm> StartAsync(int nodes, int copies)
    {
        var swarm = await Swarm.StartAsync(nodes, copies);
        for (var node = 0; node < nodes; node++) await swarm.DonateAsync(node, node == 0 ? $"{DonatedBytes}B" : "99MB");
        return swarm;
    }

    private HubRepository CreateModel(Swarm swarm, string name, int shards = 2) =>
        new($"lab/{name}", ModelFolder.Create(swarm.At("hub", name), 100 * ++_seed, shards, ModelFolder.MiB));

    private HubRepository Copy(Swarm swarm, HubRepository model, Func<string, bool> keeps)
    {
        var folder = swarm.At("hub", $"commit{++_seed}");
        foreach (var path in model.Paths.Where(keeps))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(folder, path))!);
            File.WriteAllBytes(Path.Combine(folder, path), model.Read(path));
        }
        return new(model.Name, folder);
    }

    private static async Task CommitAsync(Swarm swarm, HubUnderTest hub, HubRepository model)
    {
        hub.Add(model with { Modified = TimeProvider.System.GetUtcNow() });
        await swarm[0].AskAsync("follow", "--now");
    }

    private static async Task<List<string>> ListAsync(DaemonProcess node) =>
    [
        .. (await node.AskAsync("ls")).GetProperty("models").EnumerateArray()
            .Where(model => model.GetProperty("state").GetString() == "active")
            .Select(model => model.GetProperty("revision").GetString()!),
    ];

    private static async Task WaitForModelsAsync(Swarm swarm, int count)
    {
        await swarm.CatchAsync(
            async () =>
            {
                Assert.InRange(DonationStructure.CountBytes(swarm.GetDonation(0), default), 0, DonatedBytes);
                return (await ListAsync(swarm[0])).Count >= count;
            },
            $"{count} models");
        await swarm.SettleAsync();
    }

    private static Task WaitForCodeAsync(Swarm swarm, HubRepository model, string code) => swarm.UntilAsync(
        async () => (await swarm[0].AskAsync("follow")).GetProperty("rules")[0].GetProperty("models").EnumerateArray()
            .Any(one => one.GetProperty("name").ValueEquals(model.Name) && one.GetProperty("code").ValueEquals(code)),
        $"{model.Name} to be {code}");

    private static Task WaitForProblemAsync(Swarm swarm, string text) => swarm.UntilAsync(
        async () => (await swarm[0].AskAsync("status")).GetProperty("troubles").EnumerateArray()
            .SelectMany(problem => problem.EnumerateObject())
            .Any(field => field.Value.ToString().Contains(text, Ordinal)),
        $"a problem that says '{text}'");
}
