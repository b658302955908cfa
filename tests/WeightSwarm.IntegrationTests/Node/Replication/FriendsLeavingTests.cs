using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>Owners take space back in a network of four nodes with the default target of five.</summary>
public sealed class FriendsLeavingTests
{
    private static readonly string[] _models = ["org/a", "org/b"];

    [Fact]
    public async Task OneHalvesAndOneQuits_WithoutADeadline_AndEveryModelRestores()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 4, copies: 5);
        for (var node = 1; node < 4; node++) await swarm.DonateAsync(node, "14MB");
        for (var model = 0; model < _models.Length; model++)
        {
            var folder = ModelFolder.Create(swarm.At($"model{model}"), seed: model + 1, shards: 4, ModelFolder.MiB);
            await swarm.AddAsync(0, folder, _models[model]);
            foreach (var node in swarm.Nodes) await swarm.WaitForCopiesAsync(node, _models[model], 4);
        }
        var whole = await swarm[1].ListAsync("slices_held");

        var shrink = await swarm[1].AskAsync("donate", "7MB", swarm.GetDonation(1));
        var drain = await swarm[2].AskAsync("drain");

        Assert.False(shrink.TryGetProperty("advice", out _), $"{shrink}");
        Assert.False(drain.TryGetProperty("advice", out _), $"{drain}");
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[2]) == 0, "the drain to finish");
        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("donations")).GetProperty("donations")[0].GetProperty("used_bytes")
                .GetInt64() <= 7_000_000,
            "the folder to shrink");
        Assert.Single(whole.Intersect(await swarm[1].ListAsync("slices_held")));
        await swarm.UntilAsync(
            async () => (await swarm[0].RunAsync("doctor")).ExitCode == 0, "the founder to have no problem");
        await swarm[0].KillAsync();
        for (var model = 0; model < _models.Length; model++)
            await swarm[3].AssertRestoresAsync(_models[model], swarm.At($"model{model}"));
    }
}
