using System.Text.Json;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;
using static WeightSwarm.IntegrationTests.Import.Anywhere.VanishedModelTests;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>A proof serves every entry of its commit, whichever came first, and without the hub.</summary>
public sealed class KnownProofTests
{
    private const int Holder = 1, Late = 2;
    private const string Full = "model.bin", Half = "model.fp16.bin", Config = "config.json";

    [NamespaceFact]
    public async Task LateCaches_GetTheProofOfAnotherEntry_UnlessTheyContradictIt()
    {
        await using var nodes = new LoneNodes();
        await nodes.StartAsync();
        var (holder, late) = (await nodes.AddNodeAsync(Holder), await nodes.AddNodeAsync(Late));
        var (first, same) = (await PreserveHalfAsync("first", seed: 1), await PreserveHalfAsync("same", seed: 2));
        var after = await PreserveHalfAsync("after", seed: 5);
        var (gated, forged) = (await PreserveHalfAsync("gated", seed: 3), await PreserveHalfAsync("forged", seed: 4));

        // The proof is there first.
        Assert.Equal("findable", GetState(await AdoptAsync(holder, after, Config, Full)));
        Assert.Equal("gated", GetState(await AdoptAsync(holder, gated, Config, Full, "README.md")));
        ModelFolder.Write(forged.Folder, Config, 700, seed: 9);
        Assert.Equal("no-proof", GetState(await AdoptAsync(holder, forged, Config, Full)));

        // The cache is there first, and the proof comes with other files or with the same ones.
        await Task.WhenAll(AdoptAndSearchAsync(first, Full), AdoptAndSearchAsync(same, Half));

        async Task AdoptAndSearchAsync(HubRepository commit, string weights)
        {
            var id = GetId(await AdoptAsync(late, commit, Config, weights));
            Assert.Equal("no-proof", GetState(await late.AskAsync("show", id)));
            await nodes.WaitForAnnounceAsync(Holder, LoneNodes.GetKey(commit.Name));
            (await LoneNodes.RescueAsync(late, $"{commit.Name}@{commit.Commit}", "--files=*16.bin", "--files=*.json"))
                .Succeeded();
            await Eventually.True(
                async () => GetState(await late.AskAsync("show", id)) == "findable", TimeSpan.FromMinutes(2),
                () => $"the cache of {commit.Name} is not findable: {late.LogTail}");
        }

        async Task<HubRepository> PreserveHalfAsync(string name, int seed)
        {
            var folder = nodes.Work.At(name);
            ModelFolder.Write(folder, Full, 200_000, seed);
            ModelFolder.Write(folder, Half, 100_000, seed + 10);
            ModelFolder.Write(folder, Config, 700, seed);
            var gate = name == "gated" ? "extra_gated_prompt: Agree\n" : "";
            await File.WriteAllTextAsync(Path.Combine(folder, "README.md"), $"---\nlicense: mit\n{gate}---\n");
            var commit = new HubRepository($"lab/{name}", folder);
            nodes.Hub.Add(commit);
            await holder.AskAsync(
                "add", commit.Name, "--hub", LoneNodes.HubUrl, $"--exclude={Full}", "--exclude=README.md");
            nodes.Hub.Remove(commit.Name);
            return commit;
        }

        async Task<JsonElement> AdoptAsync(DaemonProcess node, HubRepository commit, params string[] paths)
        {
            var cache = nodes.Work.At($"cache-{commit.Commit}");
            var snapshot = ToolStores.Hub(
                cache, commit.Name, commit.Commit, paths.Select(path => (path, commit.Read(path))), "NOTICE");
            var result = await CommandLineUnderTest.RunAsync(
                ["--state", node.State, "--json", "adopt", snapshot, "--licence", "MIT"],
                name => name == "HF_HUB_OFFLINE" ? "1" : null);
            return result.Succeeded().Json.GetProperty("models")[0];
        }
    }

    private static string GetId(JsonElement added) => GetText(added.GetProperty("model"), "info_hash_v2");

    private static string GetState(JsonElement reply) => GetText(reply.GetProperty("findable"), "state");
}
