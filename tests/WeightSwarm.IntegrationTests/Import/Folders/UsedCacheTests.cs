using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Folders;

/// <summary>A cache is a copy for as long as it has the weights, whatever happens to its small files.</summary>
public sealed class UsedCacheTests
{
    private const string Model = "org/m", Card = "README.md", Config = "config.json", Weights = "model.bin";
    private const string Withdrawn = "no longer fully served";

    private static readonly string _first = new('a', 40), _second = new('b', 40);

    [Fact]
    public async Task OnlyCopy_OutlastsAnEditAndAPrune_AndReturnsWithItsWeights()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, slice: "2MiB");
        var original = CreateOriginal(swarm);
        var snapshot = WriteCache(swarm, "cache", _first);
        var id = GetId(await AdoptAsync(swarm, 0, "cache"));

        await File.WriteAllTextAsync(Path.Combine(snapshot, Config), """{"rope_scaling": 4}""");
        await swarm[0].WaitForLogAsync("serves its own copies");
        WriteCache(swarm, "cache", _second, card: "second");
        Directory.Delete(snapshot, recursive: true);
        await swarm[0].KillAsync();
        await swarm[0].RestartAsync();

        await swarm.WaitForCopiesAsync(swarm[0], Model, 1);
        await swarm[0].AskAsync("restore", id, swarm.At("got"));
        ModelFolder.AssertSame(original, swarm.At("got"));
        Assert.DoesNotContain(Withdrawn, swarm[0].Log, StringComparison.Ordinal);

        Directory.Delete(swarm.At("cache"), recursive: true);
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[0]) == 0, "the copy to be withdrawn");
        WriteCache(swarm, "elsewhere", _second, card: "second");

        Assert.Equal(id, GetId(await AdoptAsync(swarm, 0, "elsewhere")));
        await swarm[0].AskAsync("restore", $"{Model}@{_first}", swarm.At("again"));
        ModelFolder.AssertSame(original, swarm.At("again"));
    }

    [Theory]
    [InlineData("adopt", "second", null)]
    [InlineData("add", "second", null)]
    [InlineData("adopt", "second", "{}")]
    [InlineData("adopt", "", "{}")]
    public async Task CacheWithOtherSmallFiles_IsASecondCopyOfTheOriginal(string command, string card, string? edit)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "16MiB");
        var original = CreateOriginal(swarm);
        WriteCache(swarm, "founder", _first);
        var id = GetId(await AdoptAsync(swarm, 0, "founder"));
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        var snapshot = WriteCache(swarm, "member", card.Length > 0 ? _second : _first, card);
        if (edit is not null) await File.WriteAllTextAsync(Path.Combine(snapshot, Config), edit);
        var before = ModelFolder.Fingerprint(swarm.At("member"));

        (await RunAsync(swarm, 1, "member", command, snapshot)).Succeeded();

        await swarm.WaitForCopiesAsync(swarm[0], id, 2);
        await swarm[0].KillAsync();
        await swarm[1].AskAsync("restore", $"{Model}@{_first}", swarm.At("got"));
        ModelFolder.AssertSame(original, swarm.At("got"));
        Assert.Equal(before, ModelFolder.Fingerprint(swarm.At("member")));
    }

    [Fact]
    public async Task CacheThatGainsSmallFiles_PreservesThemWithoutASecondEntry()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, slice: "2MiB");
        var original = CreateOriginal(swarm);
        string[] paths = [Weights, Card, Config, "tokenizer.json"];
        await File.WriteAllTextAsync(Path.Combine(original, paths[^1]), "{}");
        HashSet<string> ids = [];

        for (var count = 2; count <= paths.Length; count++)
        {
            var files = paths[..count].Select(path => (path, File.ReadAllBytes(Path.Combine(original, path))));
            var snapshots = swarm.At("cache", "models--org--m", "snapshots");
            if (Directory.Exists(snapshots)) Directory.Delete(snapshots, recursive: true);
            ToolStores.Hub(swarm.At("cache"), Model, _first, files, paths[count..]);
            ids.Add(GetId(await AdoptAsync(swarm, 0, "cache")));
        }

        Assert.Single(ids);
        Assert.Empty((await RunAsync(swarm, 0, "cache", "adopt", Model)).Json.GetProperty("models").EnumerateArray());
        await swarm[0].AskAsync("restore", Model, swarm.At("got"));
        ModelFolder.AssertSame(original, swarm.At("got"));
    }

    [Fact]
    public async Task DeletedCache_IsNoProblemOnceTheNodeHasFetchedACopy()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        CreateOriginal(swarm);
        WriteCache(swarm, "founder", _first);
        WriteCache(swarm, "member", _first);
        await AdoptAsync(swarm, 0, "founder");
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        await AdoptAsync(swarm, 1, "member");
        Directory.Move(swarm.At("member"), swarm.At("bin"));
        await swarm.UntilAsync(HasProblemAsync, "the deletion to be reported");

        await swarm.DonateAsync(1, "100MB");

        await swarm.UntilAsync(async () => !await HasProblemAsync(), "the problem to end", Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);

        async Task<bool> HasProblemAsync() => (await swarm.GetProblemsAsync(1)).Contains("folder-changed");
    }

    [Fact]
    public async Task CacheWithoutSomeWeights_IsNotCalledComplete_AndDamagedWeightsAreNamed()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        var original = CreateOriginal(swarm);
        ModelFolder.Write(original, "other.bin", 5 * ModelFolder.MiB, seed: 2);
        WriteCache(swarm, "founder", _first);
        await AdoptAsync(swarm, 0, "founder");
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        var weights = await File.ReadAllBytesAsync(Path.Combine(original, Weights));
        var snapshot = ToolStores.Hub(swarm.At("member"), Model, _first, [(Weights, weights)], Card, "other.bin");
        await File.WriteAllBytesAsync(Path.Combine(snapshot, Weights), [.. weights[..^1], (byte)~weights[^1]]);

        var refused = await RunAsync(swarm, 1, "member", "adopt", Model);

        Assert.Equal("differs", refused.ErrorCode);
        Assert.Contains($"{Weights}' does not match", refused.ErrorMessage, StringComparison.Ordinal);

        await File.WriteAllBytesAsync(Path.Combine(snapshot, Weights), weights);
        var partial = await AdoptAsync(swarm, 1, "member");

        Assert.Equal(1, partial.GetProperty("holders").GetInt32());
    }

    private static string CreateOriginal(Swarm swarm)
    {
        var folder = swarm.At("original");
        ModelFolder.Write(folder, Weights, 5 * ModelFolder.MiB, seed: 1);
        File.WriteAllText(Path.Combine(folder, Config), """{"model_type": "llama"}""");
        File.WriteAllText(Path.Combine(folder, Card), "---\nlicense: mit\n---\n");
        return folder;
    }

    /// <summary>Caches the original files, with more text in the card. Returns the snapshot's folder.</summary>
    private static string WriteCache(Swarm swarm, string cache, string commit, string card = "") => ToolStores.Hub(
        swarm.At(cache), Model, commit,
        from file in new DirectoryInfo(swarm.At("original")).GetFiles()
        let added = System.Text.Encoding.UTF8.GetBytes(file.Name == Card ? card : "")
        select (file.Name, File.ReadAllBytes(file.FullName).Concat(added).ToArray()));

    private static string GetId(JsonElement added) =>
        added.GetProperty("model").GetProperty("info_hash_v2").GetString()!;

    private static async Task<JsonElement> AdoptAsync(Swarm swarm, int node, string cache) =>
        (await RunAsync(swarm, node, cache, "adopt", Model)).Succeeded().Json.GetProperty("models")[0];

    private static Task<RunResult> RunAsync(Swarm swarm, int node, string cache, params string[] command) =>
        CommandLineUnderTest.RunAsync(
            ["--state", swarm[node].State, "--json", .. command],
            name => name == "HF_HUB_CACHE" ? swarm.At(cache) : null);
}
