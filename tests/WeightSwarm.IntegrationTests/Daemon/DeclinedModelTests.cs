using System.Text.Json;
using WeightSwarm.IntegrationTests.Daemon.Support;

namespace WeightSwarm.IntegrationTests.Daemon;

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
        for (var n = 0; n < 32; n++) await swarm[0].AskAsync("decline", "--name", $"org{n}/*");
        (await swarm[0].RunAsync("decline", "--name", "more/*")).Failed(5, "too-many-rules", "32", "accept");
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
