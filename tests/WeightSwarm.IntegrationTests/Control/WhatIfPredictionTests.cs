using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Control;

/// <summary>Compares the predictions of <c>plan --what-if</c> with what then happens.</summary>
public sealed class WhatIfPredictionTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task WhatIf_PredictsTheActualOutcome()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 4, copies: 2);
        // One donor at first, because two could both finish so small a copy.
        await swarm.DonateAsync(3, "100MB");
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
        foreach (var node in swarm.Nodes) await swarm.WaitForCopiesAsync(node, Model, 2);
        for (var n = 1; n < 3; n++) await swarm.DonateAsync(n, "100MB");
        await swarm.UntilAsync(
            async () => GetWorstCase((await AskLeaveAsync()).GetProperty("models")[0], "copies_repaired") == 2,
            "the new donations to be known", Model);

        var leave = await AskLeaveAsync();
        var model = leave.GetProperty("models")[0];
        Assert.Equal((2, 1, 2), (
            model.GetProperty("copies_now").GetInt32(), GetWorstCase(model, "copies"),
            GetWorstCase(model, "copies_repaired")));
        Assert.Equal("critical", model.GetProperty("worst").GetProperty("risk").GetString());
        Assert.True(GetWorstCase(leave, "bytes_to_copy") > 0);

        var lose = await swarm[3].AskAsync("plan", "--what-if", "lose 50%");
        Assert.Equal((100, 2), (lose.GetProperty("draws").GetInt32(), lose.GetProperty("nodes_gone").GetInt32()));
        Assert.Equal(1, GetWorstCase(lose, "lost"));
        (await swarm[3].RunAsync("plan", "--what-if", "leave zzzzzzzzzz")).Failed(3, "no-such-node", "zzzzzzzzzz");
        (await swarm[3].RunAsync("plan", "--what-if", "leave a")).Failed(3, "no-such-node", "'a'");

        await swarm[0].KillAsync();
        await swarm.WaitForCopiesAsync(swarm[3], Model, 2);

        Task<JsonElement> AskLeaveAsync() => swarm[3].AskAsync("plan", "--what-if", $"leave {swarm[0].Id}");
    }

    private static long GetWorstCase(JsonElement reply, string name) =>
        reply.GetProperty("worst").GetProperty(name).GetInt64();
}
