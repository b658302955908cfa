using System.Text.Json;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>A model that its hub has deleted is found by its name on nodes that know nothing of each other.</summary>
public sealed class VanishedModelTests
{
    private const string Model = "lab/Vanished-7B";
    private const int Whole = 1, Cache = 2, Impostor = 3, Private = 4, Stranger = 5, Rescuer = 6;

    [NamespaceFact]
    public async Task Commit_IsRestoredAndAddedByStrangers_AndOutlivesItsFirstHolders()
    {
        await using var nodes = new LoneNodes();
        await nodes.StartAsync();
        var (work, key) = (nodes.Work, LoneNodes.GetKey(Model));
        var (first, edited) = (CreateCommit(work.At("first"), seed: 1), CreateCommit(work.At("edited"), seed: 1));
        var other = CreateCommit(work.At("other"), seed: 2);
        await nodes.AddFromHubAsync(await nodes.AddNodeAsync(Impostor), other);
        await nodes.AddFromHubAsync(await nodes.AddNodeAsync(Private, "--private"), first);
        var (whole, cache) = (await nodes.AddNodeAsync(Whole), await nodes.AddNodeAsync(Cache));
        var original = await nodes.AddFromHubAsync(whole, first);
        await AdoptCacheAsync(cache, first, work.At("cache"));
        // The test hub's Git serves only the latest commit, so the cache must have its proof first.
        await nodes.WaitForAnnounceAsync(Cache, key);
        await nodes.AddFromHubAsync(whole, edited);
        var rescuer = await nodes.AddNodeAsync(Rescuer);
        await nodes.Internet.AddHomeAsync(Stranger, symmetric: true);
        foreach (var site in new[] { Whole, Impostor }) await nodes.WaitForAnnounceAsync(site, key);
        nodes.Hub.Remove(Model);
        Assert.False(nodes.HasAnnounced(Private, key));
        await nodes.AnnounceAsync(key, [GetAddress(Private)], Private);
        var (pinned, pinnedEdit) = ($"{Model}@{first.Commit}", $"{Model}@{edited.Commit}");
        var hint = $"`weightswarm find {pinned} --anywhere`";
        Assert.Contains(hint, (await rescuer.RunAsync("add", pinned, "--hub", LoneNodes.HubUrl)).ErrorMessage);
        Assert.Contains(hint, (await rescuer.RunAsync("restore", pinned, work.At("none"))).ErrorMessage);

        var listed = nodes.RunAsync(Stranger, "find", Model.ToLowerInvariant(), "--anywhere");
        var unpinned = nodes.RunAsync(Stranger, "restore", Model, work.At("none"), "--anywhere");
        var restored = nodes.RunAsync(Stranger, "restore", pinned, work.At("got"), "--anywhere");
        var restoredEdit = nodes.RunAsync(Stranger, "restore", pinnedEdit, work.At("got-edit"), "--anywhere");
        var added = LoneNodes.RescueAsync(rescuer, pinned);
        var held = LoneNodes.RescueAsync(cache, pinned, "--files=*.bin", "--files=*.json");
        await Task.WhenAll(listed, unpinned, restored, restoredEdit, added, held);

        var found = (await listed).Succeeded().Json.GetProperty("found").EnumerateArray().ToDictionary(
            one => GetText(one, "commit"), one => string.Join(' ', one.GetProperty("addresses").EnumerateArray()));
        Assert.Equal($"{GetAddress(Whole)} {GetAddress(Cache)}", found[first.Commit]);
        Assert.Equal((GetAddress(Whole), GetAddress(Impostor)), (found[edited.Commit], found[other.Commit]));
        Assert.Contains(
            $"weightswarm restore {pinned} {work.At("none")} --anywhere",
            (await unpinned).Failed(2, "ambiguous").Error);
        Assert.False(Directory.Exists(work.At("none")));
        AssertRestored(await restored, first, work.At("got"));
        AssertRestored(await restoredEdit, edited, work.At("got-edit"));
        Assert.True((await held).Succeeded().Json.GetProperty("preserved").GetBoolean());
        var id = GetText(original, "info_hash_v2");
        Assert.Equal(id, GetText((await added).Succeeded().Json.GetProperty("model"), "info_hash_v2"));

        (await LoneNodes.RescueAsync(rescuer, pinnedEdit)).Succeeded();
        var kept = Assert.Single((await rescuer.AskAsync("ls")).GetProperty("models").EnumerateArray());
        Assert.Equal(id, GetText(kept, "info_hash_v2"));
        await whole.KillAsync();
        await cache.KillAsync();
        await nodes.WaitForAnnounceAsync(Rescuer, key);
        await nodes.WaitForAnnounceAsync(Rescuer, GetText(original, "info_hash_v1"));
        var magnet = $"magnet:?xt=urn:btih:{GetText(original, "info_hash_v1")}&xt=urn:btmh:1220{id}";
        var later = await Task.WhenAll(
            nodes.RunAsync(Stranger, "restore", pinnedEdit, work.At("later"), "--anywhere"),
            nodes.RunAsync(Stranger, "restore", magnet, work.At("by-link")));
        AssertRestored(later[0], edited, work.At("later"));
        later[1].Succeeded();
        ModelFolder.AssertSame(first.Folder, work.At("by-link"));
    }

    /// <summary>Creates a commit whose weights depend on the seed, and whose card depends on the folder.</summary>
    internal static HubRepository CreateCommit(string folder, int seed, string name = Model)
    {
        ModelFolder.Create(folder, seed, shards: 2, shardBytes: 1_500_000);
        File.WriteAllText(Path.Combine(folder, "README.md"), $"# {Path.GetFileName(folder)}\n");
        return new HubRepository(name, folder);
    }

    internal static void AssertRestored(RunResult result, HubRepository commit, string folder)
    {
        Assert.Equal(commit.Commit, GetText(result.Succeeded().Json.GetProperty("proof"), "commit"));
        ModelFolder.AssertSame(commit.Folder, folder);
    }

    internal static string GetAddress(int site) => $"{NatInternet.GetPublicAddress(site)}:6890";

    internal static string GetText(JsonElement json, string field) => json.GetProperty(field).GetString()!;

    /// <summary>Shares what a program would have loaded, which leaves out the card.</summary>
    internal static async Task AdoptCacheAsync(
        DaemonProcess node, HubRepository commit, string cache, params string[] lacks)
    {
        var root = Path.Combine(cache, $"models--{commit.Name.Replace("/", "--")}");
        var snapshot = Directory.CreateDirectory(Path.Combine(root, "snapshots", commit.Commit)).FullName;
        foreach (var path in commit.Paths.Except(lacks).Where(path => Path.GetExtension(path) is ".bin" or ".json"))
            File.Copy(Path.Combine(commit.Folder, path), Path.Combine(snapshot, path));
        GeneratedRepository.WaitUntilClosed(snapshot);
        (await RunResult.RunAsync("env",
        [
            $"HF_ENDPOINT={LoneNodes.HubUrl}", $"HF_HUB_CACHE={cache}", ProgramUnderTest.Path, "--state", node.State,
            "adopt", commit.Name, "--yes",
        ])).Succeeded();
    }
}
