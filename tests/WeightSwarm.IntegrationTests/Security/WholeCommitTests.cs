using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Security;

/// <summary>Exactly the requested files are published, and "preserved" means that all of them are.</summary>
public sealed class WholeCommitTests(LoneDonor donor) : IClassFixture<LoneDonor>
{
    private const string First = "model-Q4.bin", Second = "q8/model-Q4.bin", Card = "README.md";

    private readonly Swarm _swarm = donor.Swarm;

    [Fact]
    public async Task FileUrl_SelectsThatFile_InAddRestoreAndAdopt()
    {
        var repository = CreateRepository("url", seed: 10);
        await using var hub = await HubUnderTest.StartAsync(repository);
        var page = $"{hub.Url}/org/url/blob/main";
        File.WriteAllText(_swarm.At("list"), $"{page}/{First}?download=true # one file\n");

        var added = await _swarm[0].AskAsync("add", "--from", _swarm.At("list"));
        // The file and the model card.
        Assert.Equal((2, "selection"), Describe(added));
        (await _swarm[0].RunAsync("add", $"{page}/absent.bin")).Failed(3, "no-such-file", "absent.bin");

        CreateCache(repository, First, Second, Card);
        var adopted = (await AdoptAsync("url", $"{page}/{Second}")).GetProperty("models")[0];
        Assert.Equal((1, "selection"), Describe(adopted));

        await _swarm[0].AskAsync("add", "org/url", "--hub", hub.Url);
        await _swarm[0].AskAsync("restore", $"{page}/{Second}", _swarm.At("one"));
        Assert.StartsWith(Second, Assert.Single(ModelFolder.Fingerprint(_swarm.At("one"))), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Add_CompletesPartiallyAdoptedCommit()
    {
        var repository = CreateRepository("part", seed: 20);
        await using var hub = await HubUnderTest.StartAsync(repository);
        CreateCache(repository, First, Card);
        var adopted = (await AdoptAsync("part", "org/part")).GetProperty("models")[0];
        Assert.Equal((2, "unconfirmed"), Describe(adopted));
        var health = await CommandLineUnderTest.RunAsync(["--state", _swarm[0].State, "health", "org/part"]);
        Assert.Contains("Git commit may be missing", health.Output, StringComparison.Ordinal);
        var commit = $"org/part@{repository.Commit}";
        Assert.Contains($"weightswarm --state {_swarm[0].State} add {commit}", health.Output, StringComparison.Ordinal);

        var added = await _swarm[0].AskAsync("add", commit, "--hub", hub.Url);

        Assert.Equal((3, "commit"), Describe(added));
        Assert.False(added.GetProperty("preserved").GetBoolean());
        await _swarm[0].AskAsync("restore", "org/part", _swarm.At("whole"));
        ModelFolder.AssertSame(repository.Folder, _swarm.At("whole"));
        var id = adopted.GetProperty("model").GetProperty("info_hash_v2").GetString()!;
        Assert.Equal((2, "selection"), Describe(await _swarm[0].AskAsync("show", id)));
        var again = await _swarm[0].AskAsync("add", "org/part", "--hub", hub.Url);
        Assert.True(again.GetProperty("preserved").GetBoolean());
        (await _swarm[0].RunAsync("withdraw", "org/part")).Failed(2, "ambiguous");
    }

    [Fact]
    public async Task Add_ConfirmsCacheThatBecameComplete()
    {
        var repository = CreateRepository("grown", seed: 30);
        await using var hub = await HubUnderTest.StartAsync(repository);
        CreateCache(repository, First, Card);
        await AdoptAsync("grown", "grown");
        CreateCache(repository, Second);
        Assert.Equal((3, "unconfirmed"), Describe((await AdoptAsync("grown", "grown")).GetProperty("models")[0]));

        var added = await _swarm[0].AskAsync("add", "org/grown", "--hub", hub.Url);

        Assert.Equal((3, "commit"), Describe(added));
        Assert.True(added.GetProperty("preserved").GetBoolean());
    }

    [Fact]
    public async Task Adopt_KeepsLaterRevisionWithOneConfigByteChanged()
    {
        var weights = File.ReadAllBytes(ModelFolder.Write(_swarm.At(), "later.bin", 500_000, seed: 40));
        foreach (var (commit, settings) in new[] { ('a', "{\"n\":1}"), ('b', "{\"n\":2}") })
        {
            ToolStores.Hub(_swarm.At("cache-later"), "org/later", new string(commit, 40), [
                (First, weights), ("config.json", System.Text.Encoding.ASCII.GetBytes(settings)),
                (Card, "---\nlicense: mit\n---\n"u8.ToArray())]);
            var adopted = Assert.Single((await AdoptAsync("later", "later")).GetProperty("models").EnumerateArray());
            Assert.Equal(new string(commit, 40), adopted.GetProperty("model").GetProperty("revision").GetString());
            Assert.Equal((3, "commit"), Describe(adopted));
        }
    }

    private static (int Files, string Extent) Describe(JsonElement result) => (
        result.GetProperty("model").GetProperty("files").GetInt32(),
        result.GetProperty("model").GetProperty("extent").GetString() ?? "");

    private HubRepository CreateRepository(string name, int seed)
    {
        var folder = _swarm.At($"hub-{name}");
        ModelFolder.Write(folder, First, 100_000 + seed, seed);
        ModelFolder.Write(folder, Second, 200_000 + seed, seed + 1);
        File.WriteAllText(Path.Combine(folder, Card), "---\nlicense: apache-2.0\n---\n");
        return new HubRepository($"org/{name}", folder);
    }

    /// <summary>Creates a cache like those of older clients, without the commit's file list.</summary>
    private void CreateCache(HubRepository repository, params string[] paths)
    {
        var snapshot = ToolStores.Hub(
            _swarm.At($"cache-{repository.Name[4..]}"), repository.Name, repository.Commit,
            paths.Select(path => (path, repository.Read(path))));
        Directory.Delete(Path.Combine(snapshot, "../../trees"), recursive: true);
    }

    private async Task<JsonElement> AdoptAsync(string cache, string argument) =>
        (await CommandLineUnderTest.RunAsync(
            ["--state", _swarm[0].State, "--json", "adopt", argument],
            name => name == "HF_HUB_CACHE" ? _swarm.At($"cache-{cache}") : null)).Succeeded().Json;
}
