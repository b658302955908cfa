using System.Security.Cryptography;
using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Catalogue;

/// <summary>
/// Volunteers can decline models. Copies go to other nodes, and the swarm reports when no node is left.
/// </summary>
public sealed class DeclinedModelTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task DeclinedModel_GoesToOtherNodes_UntilAllDecline()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 4, copies: 2);
        for (var n = 1; n < 4; n++) await swarm.DonateAsync(n, "100MB");
        await DeclineAsync(swarm, 1);
        await DeclineAsync(swarm, 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Assert.Equal((0, 0), (await Swarm.CountSlicesAsync(swarm[1]), await Swarm.CountSlicesAsync(swarm[2])));
        Assert.True(await Swarm.CountSlicesAsync(swarm[3]) > 0);

        // The third volunteer declines too. The slices it holds stay, and are still served and counted.
        var rule = await DeclineAsync(swarm, 3);
        Assert.Equal(Model, Assert.Single(GetItems(rule, "held")).GetProperty("model").GetString());
        var wide = ModelFolder.Create(swarm.At("wide"), seed: 2, shards: 2, ModelFolder.MiB);
        await swarm.AddAsync(0, wide, "org/wide");
        await WaitForNoTakerAsync(swarm, 0, "org/wide", "3 decline it (3 by licence MIT: we cannot)");
        await WaitForNoTakerAsync(swarm, 1, "org/wide", "3 decline it (3 by licence MIT: we cannot)");
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        var why = (await swarm[1].AskAsync("why", "org/wide")).GetProperty("slices")[0].GetProperty("next").GetString();
        Assert.Contains("no node will take a copy: of 3 other nodes, 3 decline it", why, StringComparison.Ordinal);
        // The plan is computed periodically and may predate the model.
        await swarm.UntilAsync(
            async () => GetItems(await swarm[1].AskAsync("plan"), "lines").Any(line =>
                line.GetProperty("reason").GetString()!.StartsWith(
                    "declined by this node's owner: licence MIT: we cannot; no node will take a copy: ",
                    StringComparison.Ordinal)),
            "node 1's plan to show the model as declined", "org/wide");

        // One node removes its rule and takes a copy. Another node's rule survives a restart.
        await swarm[2].AskAsync("accept", "1");
        await swarm.WaitForCopiesAsync(swarm[0], "org/wide", 2);
        Assert.True(await Swarm.CountSlicesAsync(swarm[2]) > 0);
        await swarm[1].KillAsync();
        await swarm[1].RestartAsync();
        Assert.Single(GetItems(await swarm[1].AskAsync("declined"), "rules"));
        (await swarm[1].RunAsync("accept", "7")).Failed(3, "no-such-rule", "7", "declined");
    }

    [Fact]
    public async Task DeclinedHash_MatchesHeldRenamedAndRepackagedModels()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm.DonateAsync(1, "100MB");
        var first = CreateModel("first", seed: 1);
        await swarm.AddAsync(0, first, Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        var id = $"{(await swarm[1].AskAsync("show", Model)).GetProperty("model").GetProperty("info_hash_v1")}";
        var file = Convert.ToHexString(SHA256.HashData(await File.ReadAllBytesAsync(Path.Combine(first, "first.bin"))));

        await swarm[1].AskAsync("decline", "--info-hash", id);
        var rules = GetItems(await swarm[1].AskAsync("decline", "--file-hash", file, "--reason", "no"), "rules");
        Assert.Equal([1, 1], rules.Select(rule => GetItems(rule, "held").Count));
        await swarm[1].KillAsync();
        await swarm[1].RestartAsync();
        await swarm[1].AskAsync("labels", "set", "--site", "`reboot`");
        await swarm.AddAsync(0, CreateModel("second", seed: 2), "else/renamed");

        await WaitForNoTakerAsync(swarm, 0, "else/renamed", "1 declines it");
        Assert.Single(Directory.GetDirectories(Path.Combine(swarm.GetDonation(1), "models")));
        Assert.Contains("’reboot’", $"{await swarm[0].AskAsync("peers")}");
        await swarm[1].AskAsync("accept", "2");
        await swarm.WaitForCopiesAsync(swarm[0], "else/renamed", 2);

        string CreateModel(string name, int seed)
        {
            var folder = ModelFolder.Create(swarm.At(name), seed, shards: 1, ModelFolder.MiB);
            ModelFolder.Write(folder, $"{name}.bin", 1000, seed: 9);
            return folder;
        }
    }

    [Fact]
    public async Task DeleteWithdrawn_DeletesDonatedCopies_ButNotPinnedOnesOrOwnFiles()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm.DonateAsync(1, "100MB");
        string[] names = ["pinned", "donated"];
        foreach (var (seed, name) in names.Index())
        {
            await swarm.AddAsync(0, ModelFolder.Create(swarm.At(name), seed, shards: 1, 5000), $"org/{name}");
            await swarm.WaitForCopiesAsync(swarm[1], $"org/{name}", 2);
        }

        await swarm[1].AskAsync("pin", "org/pinned");
        await File.WriteAllTextAsync(swarm.At("config.toml"), "[catalogue]\ndelete-withdrawn = true\n");
        foreach (var node in swarm.Nodes)
        {
            await node.KillAsync();
            await node.RestartAsync(new DaemonStart { Config = swarm.At("config.toml") });
        }
        // Both ports have changed, and neither node may have learnt the other's new one.
        await swarm.JoinAsync([swarm[1]]);

        foreach (var name in names) await swarm[0].AskAsync("withdraw", $"org/{name}");

        await swarm.UntilAsync(
            async () => GetItems(await swarm[1].AskAsync("ls"), "models").Count == 1, "the copies to be deleted");
        Assert.Single(Directory.GetDirectories(Path.Combine(swarm.GetDonation(1), "models")));
        await swarm[1].AskAsync("verify", "org/pinned");
        foreach (var name in names) await swarm[0].AskAsync("verify", $"org/{name}");
    }

    [Fact]
    public async Task Decline_InvalidRule_IsRejectedWithARemedy()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        (await swarm[0].RunAsync("decline", "--licence", "cc-by-nc"))
            .Failed(2, "bad-licence", "cc-by-nc", "CC-BY-NC-*");
        (await swarm[0].RunAsync("decline", "--licence", "MIT OR Apache-2.0"))
            .Failed(2, "bad-licence", "decline each one separately");
        (await swarm[0].RunAsync("decline", "--name", "acme")).Failed(2, "bad-name", "acme", "ORG/MODEL");
        (await swarm[0].RunAsync("decline", "--hazard", "ugly")).Failed(2, "bad-hazard", "ugly", "contains-pickle");
        (await swarm[0].RunAsync("decline", "--name", "a/*", "--reason", new string('x', 129)))
            .Failed(2, "bad-reason", "129");
        (await swarm[0].RunAsync("decline", "--file-hash", "abc")).Failed(2, "bad-hash", "abc", "sha256sum");
        (await swarm[0].RunAsync("decline", "--info-hash", new string('a', 40), "--name", "a/*")).Failed(2, "bad-hash");
        for (var n = 0; n < 32; n++) await swarm[0].AskAsync("decline", "--name", $"org{n}/*");
        (await swarm[0].RunAsync("decline", "--name", "more/*")).Failed(2, "too-many-rules", "32", "accept");
        // Repeating a rule does not add another.
        var again = await swarm[0].AskAsync("decline", "--name", "org5/*");
        Assert.Equal((6, 32), (again.GetProperty("number").GetInt32(), GetItems(again, "rules").Count));
    }

    private static async Task<JsonElement> DeclineAsync(Swarm swarm, int node)
    {
        var reply = await swarm[node].AskAsync("decline", "--licence", "MIT", "--reason", "we cannot");
        return Assert.Single(GetItems(reply, "rules"));
    }

    private static Task WaitForNoTakerAsync(Swarm swarm, int node, string model, string reason) => swarm.UntilAsync(
        async () =>
        {
            if ((await swarm[node].RunAsync("show", model)).ExitCode == 3) return false;
            var why = (await Swarm.GetHealthAsync(swarm[node], model)).GetProperty("wanted_by_nobody").GetString();
            return why?.Contains(reason, StringComparison.Ordinal) == true;
        },
        $"node {node} to report '{reason}'", model);

    private static List<JsonElement> GetItems(JsonElement reply, string name) =>
        [.. reply.GetProperty(name).EnumerateArray()];
}
