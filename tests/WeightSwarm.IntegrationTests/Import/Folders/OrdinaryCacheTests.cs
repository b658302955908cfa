using System.Text.Json;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Folders;

/// <summary>A cache that a library filled is a copy, although it never has the model card.</summary>
public sealed class OrdinaryCacheTests
{
    private const string Model = "org/m", Card = "README.md", LastShard = "model-00003-of-00003.bin";

    [Fact]
    public async Task Cache_GetsItsCardFromANode_AndCountsOnlyWhileItHasIt()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        var commit = CreateCommit(swarm);
        await PreserveAsync(swarm, commit);
        WriteCache(swarm, commit);
        var before = ModelFolder.Fingerprint(swarm.At("cache"));
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        Assert.Equal("few", await ScanAsync(swarm, 1));

        Assert.True((await AdoptAsync(swarm, 1)).GetProperty("existing").GetBoolean());

        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Assert.Equal("shared", await ScanAsync(swarm, 1));
        var kept = new DirectoryInfo(Path.Combine(swarm[1].State, "adopted"))
            .GetFiles("*", SearchOption.AllDirectories).Where(file => file.LinkTarget is null).ToList();
        Assert.Equal([Card, "empty", "read me.txt"], kept.Select(file => file.Name).Order(StringComparer.Ordinal));

        var slices = await Swarm.CountSlicesAsync(swarm[1]);
        await File.WriteAllTextAsync(kept.Single(file => file.Name == Card).FullName, "damaged");
        await swarm[1].WaitForLogAsync("serves its own copies");
        var standby = Directory.GetFiles(Path.Combine(swarm[1].State, "adopted"), Card, SearchOption.AllDirectories);
        await File.WriteAllTextAsync(Assert.Single(standby), "damaged");
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) < slices, "the damage to be seen");
        await AdoptAsync(swarm, 1);
        await swarm[0].KillAsync();
        await swarm[1].KillAsync();
        await swarm[1].RestartAsync();
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == slices, "the copy to be loaded");
        await swarm[1].AskAsync("restore", Model, swarm.At("got"));
        ModelFolder.AssertSame(commit.Folder, swarm.At("got"));
        Assert.Equal(before, ModelFolder.Fingerprint(swarm.At("cache")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ShardedModel_WithEveryCopyLost_ComesBackFromACacheWithoutTheCard(bool hasProofAndFileList)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1, slice: "2MiB");
        var commit = CreateCommit(swarm) with { ServesGit = hasProofAndFileList };
        var id = await PreserveAsync(swarm, commit);
        var snapshot = WriteCache(swarm, commit);
        await LoseAsync(swarm);
        if (!hasProofAndFileList) await ForgetContentAsync(swarm[0]);
        Assert.Equal("missing", await ScanAsync(swarm, 0));
        Assert.Contains("no copy left", (await RunAsync(swarm, 0, "adopt", "--scan")).Output, StringComparison.Ordinal);

        // Without the file list, nothing shows that the catalogue had these files.
        var added = GetId(await AdoptAsync(swarm, 0, hasProofAndFileList ? "--yes" : Model));

        Assert.NotEqual(id, added);
        Assert.Equal("shared", await ScanAsync(swarm, 0));
        await swarm.WaitForCopiesAsync(swarm[1], added, 1);
        await WaitUntilLostAsync(swarm, 1);
        var whole = await CommandLineUnderTest.RunAsync(["--state", swarm[1].State, "restore", Model, swarm.At("got")]);
        Assert.Contains("is lost", whole.Succeeded().Error, StringComparison.Ordinal);
        ModelFolder.AssertSame(snapshot, swarm.At("got"));
        await swarm[1].AskAsync("restore", $"{Model}@{commit.Commit}", swarm.At("one"), "--files", LastShard);
        Assert.Equal(commit.Read(LastShard), await File.ReadAllBytesAsync(swarm.At("one", LastShard)));
        await swarm.DonateAsync(1, "100MB");
        using var client = new HttpClient();
        var url = $"http://127.0.0.1:{swarm[1].HttpPort}/{Model}/resolve/main/{LastShard}";
        Assert.Equal(commit.Read(LastShard), await client.GetByteArrayAsync(url));
    }

    [Fact]
    public async Task LostModel_IsCompletedFromItsOrigin()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, slice: "2MiB");
        var commit = CreateCommit(swarm);
        await using var hub = await HubUnderTest.StartAsync(commit);
        var origin = $"{hub.Url}/{Model}/resolve/{commit.Commit}/";
        var id = GetId(await swarm.AddAsync(0, commit.ToClone(swarm.At("clone")), Model, "--origin", origin));
        WriteCache(swarm, commit);
        Directory.Delete(swarm.At("clone"), recursive: true);
        await WaitUntilLostAsync(swarm, 0);

        Assert.Equal(id, GetId(await AdoptAsync(swarm, 0)));

        await swarm.WaitForCopiesAsync(swarm[0], Model, 1);
        await swarm[0].AskAsync("restore", Model, swarm.At("got"));
        ModelFolder.AssertSame(commit.Folder, swarm.At("got"));
    }

    [Fact]
    public async Task CopyOnAMissingDisk_IsNotAlreadyShared()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, slice: "2MiB");
        var commit = CreateCommit(swarm);
        var id = await PreserveAsync(swarm, commit);
        ToolStores.Hub(swarm.At("cache"), Model, commit.Commit, commit.Paths.Select(path => (path, commit.Read(path))));
        Assert.Equal("shared", await ScanAsync(swarm, 0));
        await UnplugAsync(swarm);
        await swarm.UntilAsync(async () => await ScanAsync(swarm, 0) is "few" or "missing", "the cache to be needed");

        Assert.Equal(id, GetId(await AdoptAsync(swarm, 0)));

        await swarm.WaitForCopiesAsync(swarm[0], Model, 1);
    }

    [Fact]
    public async Task CardOnANodeThatIsOnlyOffline_PublishesNoSecondEntry()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "16MiB", timings: "real");
        var commit = CreateCommit(swarm);
        await swarm.AddAsync(0, commit.Folder, Model, "--revision", commit.Commit);
        WriteCache(swarm, commit);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        Assert.Equal("few", await ScanAsync(swarm, 1));
        await swarm[0].TerminateAsync(TimeSpan.FromSeconds(30));
        await swarm.UntilAsync(
            async () => (await Swarm.GetHealthAsync(swarm[1], Model)).GetProperty("copies").GetProperty("online")
                .GetInt32() == 0,
            "the holder to be offline", Model);

        var result = await RunAsync(swarm, 1, "--json", "adopt", Model);

        Assert.Equal("less-than-a-slice", result.ErrorCode);
        Assert.Contains("Run the same command later", result.ErrorMessage, StringComparison.Ordinal);
        Assert.Single((await swarm[1].AskAsync("ls")).GetProperty("models").EnumerateArray());
        Assert.Empty(Directory.EnumerateFileSystemEntries(Path.Combine(swarm[1].State, "adopted")));
    }

    [Fact]
    public async Task NodeThatHasJustStarted_WaitsForTheHolders_InsteadOfTakingTheModelForLost()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "16MiB", timings: "real");
        var commit = CreateCommit(swarm);
        var id = GetId(await swarm.AddAsync(0, commit.Folder, Model, "--revision", commit.Commit));
        WriteCache(swarm, commit);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        await swarm[0].SignalAsync("STOP");
        await swarm[1].KillAsync();
        // As after a few days without power, when the holdings have expired.
        using (var database = Database.Open(Path.Combine(swarm[1].State, "weightswarm.db")))
            database.Write("DELETE FROM record WHERE kind = 4");
        await swarm[1].RestartAsync();

        var adopted = AdoptAsync(swarm, 1);
        await swarm[1].WaitForLogAsync("looks lost");
        await swarm[0].SignalAsync("CONT");

        Assert.Equal(id, GetId(await adopted));
    }

    [Fact]
    public async Task DamagedPartOfALostModel_IsNotPublished()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, slice: "32MiB");
        // Too large to be hashed by the scan, so it is matched by its path and size.
        const int Bytes = 17 * ModelFolder.MiB;
        ModelFolder.Write(swarm.At("folder"), "w.bin", Bytes, seed: 1);
        ModelFolder.Write(swarm.At("folder"), Card, 100, seed: 1);
        await swarm.AddAsync(0, swarm.At("folder"), Model);
        ModelFolder.Write(swarm.At("other"), "w.bin", Bytes, seed: 2);
        Directory.Delete(swarm.At("folder"), recursive: true);
        await WaitUntilLostAsync(swarm, 0);
        var snapshot = ToolStores.Hub(swarm.At("cache"), Model, new string('a', 40), []);
        Directory.Delete(swarm.At("cache", "models--org--m", "trees"), recursive: true);
        File.Move(swarm.At("other", "w.bin"), Path.Combine(snapshot, "w.bin"));

        Assert.Equal("differs", (await RunAsync(swarm, 0, "--json", "adopt", Model)).ErrorCode);

        Assert.Single((await swarm[0].AskAsync("ls")).GetProperty("models").EnumerateArray());
    }

    private static HubRepository CreateCommit(Swarm swarm)
    {
        var folder = ModelFolder.Create(swarm.At("original"), seed: 1, shards: 3, shardBytes: 1_500_000);
        File.WriteAllText(Path.Combine(folder, Card), "---\nlicense: mit\n---\n");
        return new HubRepository(Model, folder);
    }

    /// <summary>Downloads a commit into the first node's donation, from a hub that then disappears.</summary>
    private static async Task<string> PreserveAsync(Swarm swarm, HubRepository commit)
    {
        await using var hub = await HubUnderTest.StartAsync(commit);
        await swarm.DonateAsync(0, "100MB");
        return GetId(await swarm[0].AskAsync("add", Model, "--hub", hub.Url));
    }

    /// <summary>Writes what <c>from_pretrained</c> downloads. Older clients save no list of the commit.</summary>
    private static string WriteCache(Swarm swarm, HubRepository commit)
    {
        var loaded = commit.Paths.Where(path => Path.GetExtension(path) is ".bin" or ".json");
        var snapshot = ToolStores.Hub(
            swarm.At("cache"), Model, commit.Commit, loaded.Select(path => (path, commit.Read(path))));
        Directory.Delete(swarm.At("cache", "models--org--m", "trees"), recursive: true);
        return snapshot;
    }

    private static async Task UnplugAsync(Swarm swarm)
    {
        await swarm[0].KillAsync();
        Directory.Delete(swarm.GetDonation(0), recursive: true);
        await swarm[0].RestartAsync();
    }

    private static async Task LoseAsync(Swarm swarm)
    {
        await UnplugAsync(swarm);
        await swarm[0].AskAsync("donate", "0", swarm.GetDonation(0));
        await WaitUntilLostAsync(swarm, 0);
    }

    private static async Task ForgetContentAsync(DaemonProcess node)
    {
        await node.KillAsync();
        Directory.Delete(Path.Combine(node.State, "content"), recursive: true);
        await node.RestartAsync();
    }

    private static Task WaitUntilLostAsync(Swarm swarm, int node) => swarm.UntilAsync(
        async () => (await Swarm.GetHealthAsync(swarm[node], Model)).GetProperty("risk").GetString() == "lost",
        "the model to be lost", Model);

    private static string GetId(JsonElement added) =>
        added.GetProperty("model").GetProperty("info_hash_v2").GetString()!;

    private static async Task<string> ScanAsync(Swarm swarm, int node) =>
        (await RunAsync(swarm, node, "--json", "adopt", "--scan")).Succeeded().Json.GetProperty("models")[0]
        .GetProperty("standing").GetString()!;

    private static async Task<JsonElement> AdoptAsync(Swarm swarm, int node, string argument = "--yes") =>
        (await RunAsync(swarm, node, "--json", "adopt", argument)).Succeeded().Json.GetProperty("models")[0];

    private static Task<RunResult> RunAsync(Swarm swarm, int node, params string[] command) =>
        CommandLineUnderTest.RunAsync(
            ["--state", swarm[node].State, .. command], name => name == "HF_HUB_CACHE" ? swarm.At("cache") : null);
}
