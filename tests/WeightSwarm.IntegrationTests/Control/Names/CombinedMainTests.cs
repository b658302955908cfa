using System.Net;
using System.Text.Json.Nodes;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Control.Names;

/// <summary>Which files of earlier commits the endpoint serves as main, and what a name must never reach.</summary>
public sealed class CombinedMainTests : IAsyncLifetime
{
    private const string Model = LabUnderTest.Model, Config = "config.json";
    private const string Q4 = "m-Q4_K_M.gguf", Q5 = "m-Q5_K_M.gguf", Q8 = "m-Q8_0.gguf";
    private const int Size = 20_000, Deleted = -1;

    private static readonly HttpClient _client = new();

    private LabUnderTest Lab { get; set; } = null!;

    private DaemonProcess Daemon => Lab.Swarm[0];

    private string Url => $"http://127.0.0.1:{Daemon.HttpPort}";

    public async ValueTask InitializeAsync() => Lab = await LabUnderTest.StartAsync();

    public async ValueTask DisposeAsync() => await Lab.DisposeAsync();

    [Fact]
    public async Task SubstituteId_ChangesWithTheFiles_AndEarlierIdsStillAnswer()
    {
        var first = Lab.Push((Q4, Size), (Q5, Size), (Q8, Size));
        Assert.Equal(first.Commit, await AddAsync("Q4_K_M"));
        var second = Lab.Push(("README.md", 20));
        var (ofTwo, ofThree) = (await AddAsync("Q8_0"), await AddAsync("Q5_K_M"));
        var version05 = NameCatalogue.ComputeVersion05Id(second.Commit);

        Assert.Distinct(new[] { first.Commit, second.Commit, ofTwo, ofThree });
        await AssertAllAnswerAsync();

        var slices = await Swarm.CountSlicesAsync(Daemon);
        await Daemon.StopAsync();
        await Daemon.RestartAsync();
        await Lab.Swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(Daemon) == slices, "the three selections to be loaded");
        Assert.Equal(ofThree, await GetMainAsync());

        var third = Lab.Push((Q4, Size));
        Assert.NotEqual(ofThree, await AddAsync("Q4_K_M"));
        await AssertServesAsync("main", Q4, third);
        await AssertAllAnswerAsync();

        async Task<string> AddAsync(string quantisation)
        {
            (await Lab.AddAsync($"{Model}:{quantisation}")).Succeeded();
            return await GetMainAsync();
        }

        async Task AssertAllAnswerAsync()
        {
            await AssertListsAsync(ofTwo, Q4, Q8);
            await AssertListsAsync(ofThree, Q4, Q5, Q8);
            await AssertListsAsync(second.Commit, Q5, Q8);
            foreach (var id in new[] { ofTwo, ofThree, version05, ofTwo[..12], version05[..12] })
            {
                await AssertServesAsync(id, Q4, first);
                await AssertServesAsync(id, Q8, second);
                var shown = await Daemon.AskAsync("show", $"{Model}@{id}");
                Assert.Equal(second.Commit, shown.GetProperty("model").GetProperty("revision").GetString()![..40]);
            }
        }
    }

    [Fact]
    public async Task DeletedStandaloneFile_OutlastsTheNextUpload()
    {
        const string Painter = "painter_v1.safetensors", Upscaler = "upscaler.safetensors", Vae = "vae.safetensors";
        var first = await Lab.ReleaseAsync((Painter, Size), (Vae, Size));
        await Lab.ReleaseAsync((Painter, Deleted));
        await AssertServesAsync("main", Painter, first);

        var last = await Lab.ReleaseAsync((Upscaler, Size));

        await AssertListsAsync("main", Painter, Upscaler, Vae);
        await AssertServesAsync("main", Painter, first);
        await AssertServesAsync(await GetMainAsync(), Painter, first);
        await AssertServesAsync("main", Upscaler, last);
        await AssertListsAsync(last.Commit, Upscaler, Vae);
        await AssertMissingAsync($"{Model}/resolve/{last.Commit}/{Painter}");
    }

    [Fact]
    public async Task ShardsAndDefaultFiles_AreNeverMixedAcrossCommits()
    {
        string[][] releases =
        [
            ["model.safetensors"], ["model-00001-of-00002.safetensors", "model-00002-of-00002.safetensors"],
            ["adapter_model.safetensors"], ["pytorch_model.bin"], ["model-00001-of-00001.safetensors"],
        ];
        List<string> earlier = [];
        foreach (var paths in releases)
        {
            var commit = await Lab.ReleaseAsync(
                [.. paths.Select(path => (path, Size)), .. earlier.Select(path => (path, Deleted))]);

            Assert.Equal(commit.Commit, await GetMainAsync());
            await AssertListsAsync("main", paths);
            foreach (var path in earlier) await AssertMissingAsync($"{Model}/resolve/main/{path}");
            earlier.AddRange(paths);
        }
    }

    [Theory]
    [InlineData("consolidated_v1.safetensors", "model.safetensors", Config)]
    [InlineData("old-Q4_K_M.gguf", Q4, "README.md")]
    public async Task FileThatALoaderMightPick_IsNotListed_ButStaysAtItsAddress(string old, string next, string beside)
    {
        var first = await Lab.ReleaseAsync((old, Size), (beside, 20));
        var second = await Lab.ReleaseAsync((old, Deleted), (next, Size));

        await AssertListsAsync("main", next);
        var id = await AssertServesAsync("main", old, first);
        Assert.DoesNotContain(id, new[] { first.Commit, second.Commit });
        await AssertServesAsync(id, old, first);
    }

    [Fact]
    public async Task LegacyName_NeverMeansAnotherOwnersModel()
    {
        var decoy = Lab.Push((Q4, Size)) with { Name = "someone/gpt2" };
        Lab.Hub.Add(decoy);
        (await Lab.AddAsync(decoy.Name)).Succeeded();
        await Daemon.SettleAsync();

        foreach (var name in new[] { "gpt2", "GPT2" })
        {
            await AssertMissingAsync($"api/models/{name}");
            await AssertMissingAsync($"{name}/resolve/main/{Q4}");
            await AssertMissingAsync($"{name}/resolve/{decoy.Commit}/{Q4}");
            await AssertMissingAsync($"models/{name}");
            foreach (var command in new[] { "show", "health", "pin", "unshare", "withdraw" })
                (await Daemon.RunAsync(command, name)).Failed(3, "no-such-model");
            (await Daemon.RunAsync("restore", name, Lab.Swarm.At("out"))).Failed(3, "no-such-model");
        }
        Assert.Equal(decoy.Read(Q4), await _client.GetByteArrayAsync($"{Url}/{decoy.Name}/resolve/main/{Q4}"));
    }

    [Fact]
    public async Task QuantisationOfAWholeRepository_CannotBeDeleted()
    {
        var commit = await Lab.ReleaseAsync((Q4, Size), (Q8, Size));

        foreach (var name in new[] { $"{Model}:Q4_K_M", $"{Lab.Hub.Url}/{Model}/blob/main/{Q4}" })
        {
            (await Daemon.RunAsync("unshare", name, "--now", "--yes")).Failed(2, "ambiguous");
            (await Daemon.RunAsync("withdraw", name)).Failed(2, "ambiguous");
        }

        Assert.Empty((await Daemon.AskAsync("declined")).GetProperty("rules").EnumerateArray());
        await AssertServesAsync("main", Q4, commit);
        await AssertServesAsync("main", Q8, commit);
    }

    private async Task<JsonNode> GetJsonAsync(string route)
    {
        await Daemon.SettleAsync();
        return JsonNode.Parse(await _client.GetStringAsync($"{Url}/api/models/{Model}/{route}"))!;
    }

    private async Task<string> GetMainAsync() => $"{(await GetJsonAsync("revision/main"))["sha"]}";

    private async Task AssertListsAsync(string revision, params string[] weights)
    {
        var listed = (await GetJsonAsync($"tree/{revision}")).AsArray().Select(file => $"{file!["path"]}");
        Assert.Equal(weights, listed.Where(path => path is not (Config or "README.md")).Order(StringComparer.Ordinal));
    }

    /// <summary>Asserts that a file has a commit's contents, and returns the commit ID in the response.</summary>
    private async Task<string> AssertServesAsync(string revision, string path, HubRepository commit)
    {
        await Daemon.SettleAsync();
        using var response = await _client.GetAsync($"{Url}/{Model}/resolve/{revision}/{path}");
        Assert.True(response.IsSuccessStatusCode, $"{revision}/{path}: {response}");
        Assert.Equal(commit.Read(path), await response.Content.ReadAsByteArrayAsync());
        return response.Headers.GetValues("X-Repo-Commit").Single();
    }

    private async Task AssertMissingAsync(string route)
    {
        using var response = await _client.GetAsync($"{Url}/{route}");
        Assert.True(response.StatusCode == HttpStatusCode.NotFound, $"{route}: {response}");
    }
}
