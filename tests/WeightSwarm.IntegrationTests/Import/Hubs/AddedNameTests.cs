using System.Security.Cryptography;
using System.Text;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Substitute IDs, legacy names and quantisations in <c>add</c>, <c>adopt</c> and <c>jobs</c>.</summary>
public sealed class AddedNameTests
{
    private const string Model = "lab/m", First = "1111111111111111111111111111111111111111";
    private const string Second = "2222222222222222222222222222222222222222";

    [Fact]
    public async Task SubstituteId_IsNeverCatalogued()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var node = swarm[0];
        var caches = 0;
        string Cache(string commit, params int[] seeds) => ToolStores.Hub(
            swarm.At($"cache{++caches}"), Model, commit, seeds.Select(seed => ($"model{seed}.bin",
                File.ReadAllBytes(ModelFolder.Write(swarm.At("files"), $"model{seed}.bin", 20_000, seed)))));
        await node.AskAsync("add", Cache(First, 1), "--licence", "MIT");
        await node.AskAsync("add", Cache(Second, 2), "--licence", "MIT");
        await swarm.SettleAsync();
        var substitute = SubstituteCommitId.Create(Second, []);
        var ofVersion05 = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"main {Second}")))[..40];

        foreach (var id in new[] { substitute, ofVersion05 })
        {
            var snapshot = Cache(id, 1, 2);
            var adopted = await node.AskAsync("adopt", swarm.At($"cache{caches}"), "--yes");
            Assert.Empty(adopted.GetProperty("models").EnumerateArray());
            Assert.True((await node.AskAsync("add", snapshot)).GetProperty("existing").GetBoolean());
        }

        // The network lacks the third file.
        var added = await node.AskAsync("add", Cache(substitute, 2, 3), "--licence", "MIT");
        Assert.False(added.GetProperty("existing").GetBoolean());
        Assert.False(ModelName.IsCommit(added.GetProperty("model").GetProperty("revision").GetString()!));
        var main = (await node.AskAsync("show", Model)).GetProperty("model");
        Assert.Equal(Second, main.GetProperty("revision").GetString());

        var ofFolder = added.GetProperty("model").GetProperty("info_hash_v2").GetString()![..40];
        Assert.True((await node.AskAsync("add", Cache(ofFolder, 3))).GetProperty("existing").GetBoolean());

        await using var hub = await HubUnderTest.StartAsync(
            new HubRepository(Model, swarm.At("files")) { Commit = substitute });
        (await node.RunAsync("add", Model, "--hub", hub.Url)).Failed(2, "unsuitable", substitute);
    }

    [Fact]
    public async Task Cancel_PicksTheJobByQuantisationAndRevision()
    {
        const string Gpt2 = "openai-community/gpt2";
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "100MB");
        ModelFolder.Write(swarm.At("m"), "m-Q4_K_M.gguf", 20_000, 1);
        ModelFolder.Write(swarm.At("m"), "m-Q8_0.gguf", 20_000, 2);
        var repository = new HubRepository(Gpt2, swarm.At("m"));
        await using var hub = await HubUnderTest.StartAsync(repository);
        hub.Misbehave = HubFaults.Hold(
            request => request.Path is "m-Q4_K_M.gguf" or "m-Q8_0.gguf", new TaskCompletionSource().Task);
        var small = swarm[0].RunAsync("add", $"{Gpt2}:Q4_K_M", "--hub", hub.Url);
        var large = swarm[0].RunAsync("add", $"{Gpt2}:Q8_0", "--hub", hub.Url);
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("jobs")).GetProperty("jobs").GetArrayLength() == 2, "both jobs");

        (await swarm[0].RunAsync("jobs", "cancel", "gpt2")).Failed(2, "ambiguous");
        (await swarm[0].RunAsync("jobs", "cancel", $"{Gpt2}@{First}")).Failed(3, "no-such-job");
        await swarm[0].AskAsync("jobs", "cancel", "gpt2@main:q4_k_m");
        (await small).Failed(1, "cancelled");
        await swarm[0].AskAsync("jobs", "cancel", $"GPT2@{repository.Commit[..8]}");
        (await large).Failed(1, "cancelled");
    }
}
