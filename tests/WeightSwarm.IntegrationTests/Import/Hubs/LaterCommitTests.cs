using System.Text.Json.Nodes;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Nothing that a lab or a stranger does later hides the weights that are preserved under a name.</summary>
public sealed class LaterCommitTests
{
    private const string Model = LabUnderTest.Model, Weights = LabUnderTest.Weights;

    [Fact]
    public async Task CommitThatOnlyRemovesWeights_IsPreserved_ButDoesNotTakeTheName()
    {
        await using var lab = await LabUnderTest.StartAsync();
        await lab.ReleaseAsync(("projector.bin", 20_000));
        var whole = await lab.ReleaseAsync((Weights, 300_000));

        await lab.ReleaseAsync((Weights, -1), ("README.md", 20));
        var remnant = await lab.ReleaseAsync(("README.md", 30));
        lab.Hub.Branches["old"] = whole;
        (await lab.AddAsync($"{Model}@old")).Succeeded();

        await lab.Swarm[0].AssertRestoresAsync(Model, whole.Folder);
        await lab.Swarm[0].AssertRestoresAsync($"{Model}@{remnant.Commit}", remnant.Folder);
    }

    [Fact]
    public async Task RemovedDuplicateFormat_MovesMain_AndTheSiteShowsWhereItPoints()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var (node, site) = (lab.Swarm[0], lab.Swarm.At("site"));
        async Task AssertMainAsync(HubRepository commit)
        {
            await lab.WaitForMainAsync(node, commit);
            await node.AskAsync("publish", site);
            var pages = string.Concat(
                Directory.GetFiles(site, "index.html", SearchOption.AllDirectories).Select(File.ReadAllText));
            Assert.Same(commit, Assert.Single(
                lab.Commits, one => pages.Contains($"{one.Commit} (main)", StringComparison.Ordinal)));
        }
        await lab.ReleaseAsync((Weights, 50_000), ("rust_model.ot", 50_000));

        await AssertMainAsync(await lab.ReleaseAsync(("rust_model.ot", -1)));
        await AssertMainAsync(await lab.ReleaseAsync((LabUnderTest.Template, 100)));
        await AssertMainAsync(await lab.ReleaseAsync((Weights, 60_000)));
    }

    [Fact]
    public async Task ReplacedQuantisation_IsListedAndServedOnMain_ButNotUnderTheNewCommit()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var first = await lab.ReleaseAsync(("m-Q4_K_M.gguf", 50_000));
        var second = await lab.ReleaseAsync(("m-Q4_K_M.gguf", -1), ("m-Q8_0.gguf", 90_000));
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{lab.Swarm[0].HttpPort}") };
        async Task<JsonNode> GetAsync(string path) =>
            JsonNode.Parse(await client.GetStringAsync($"/api/models/{Model}/{path}"))!;
        async Task<IEnumerable<string>> ListAsync(string commit) =>
            (await GetAsync($"tree/{commit}")).AsArray().Select(file => $"{file!["path"]}");

        // These are the requests of llama.cpp.
        var main = $"{(await GetAsync("refs"))["branches"]![0]!["targetCommit"]}";

        Assert.Equal(["m-Q4_K_M.gguf", "m-Q8_0.gguf"], await ListAsync(main));
        Assert.Equal(
            first.Read("m-Q4_K_M.gguf"), await client.GetByteArrayAsync($"/{Model}/resolve/{main}/m-Q4_K_M.gguf"));
        Assert.Equal(["m-Q8_0.gguf"], await ListAsync(second.Commit));
    }

    [Fact]
    public async Task Find_NamesTheCommitThatHasAnAttachedFile()
    {
        await using var lab = await LabUnderTest.StartAsync();
        await lab.ReleaseAsync((Weights, 50_000));
        var second = await lab.ReleaseAsync((LabUnderTest.Template, 200));
        await lab.ReleaseAsync((LabUnderTest.Template, 300));

        var reply = await lab.Swarm[0].AskAsync("find", Path.Combine(second.Folder, LabUnderTest.Template));

        var found = Assert.Single(reply.GetProperty("found").EnumerateArray());
        Assert.Contains(second.Commit, found.GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task UnavailableNewestRevision_NamesTheOneThatIsAvailable()
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2, DaemonStart.ShortTimeouts);
        var first = await lab.ReleaseAsync((Weights, 50_000));
        await lab.Swarm.WaitUntilHeldAsync(lab.Swarm[1], Model);
        await lab.Swarm[1].AskAsync("decline", "--larger-than", "100kB");
        await lab.WaitForMainAsync(lab.Swarm[1], await lab.ReleaseAsync((Weights, 200_000)));
        lab.Hub.Remove(Model);
        await lab.Swarm[0].KillAsync();
        await lab.Swarm.UntilAsync(
            async () => (await lab.Swarm[1].AskAsync("show", Model)).GetProperty("holders").EnumerateArray()
                .All(holder => !holder.GetProperty("online").GetBoolean()),
            "the founder to be offline");

        var result = await lab.Swarm[1].RunAsync("restore", Model, lab.Swarm.At("out"));

        Assert.Contains($"{Model}@{first.Commit[..12]} is available", result.ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task OtherRepository_TakesACataloguedName_OnlyByForce_AndNeverByARedirect()
    {
        await using var lab = await LabUnderTest.StartAsync(start: new() { Options = ["--local-origins"] });
        var first = await lab.ReleaseAsync((Weights, 50_000));
        var stranger = lab.Push((Weights, 50_000)) with { Id = "second" };
        lab.Hub.Add(first with { Name = "fans/m", Id = "third" });
        lab.Hub.Renamed[Model] = "fans/m";
        (await lab.AddAsync()).Failed(5, "name-taken", "has vanished", "add fans/m");
        await lab.Swarm.UntilAsync(
            async () => (await Swarm.GetHealthAsync(lab.Swarm[0], Model)).GetProperty("origin").GetRawText()
                .Contains("\"gone\"", StringComparison.Ordinal),
            "the origin to count as gone");

        lab.Hub.Renamed.Clear();
        lab.Hub.Add(stranger);
        (await lab.AddAsync()).Failed(5, "name-taken", "--force");
        await lab.Swarm[0].AssertRestoresAsync(Model, first.Folder);

        (await lab.AddAsync(options: "--force")).Succeeded();
        await lab.Swarm[0].AssertRestoresAsync(Model, stranger.Folder);
    }
}
