using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Bandwidth;

/// <summary>A paused node transfers nothing, and its copies are not replaced.</summary>
public sealed class PauseTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task PausedHolder_SendsNothingAndStaysCounted_EvenAfterKill()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var paused = await swarm[0].AskAsync("pause", "8h");
        Assert.Equal("owner", GetPauseReason(paused));
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB), Model);
        await swarm.DonateAsync(1, "50MB");
        await swarm.CatchAsync(
            async () => (await swarm[1].AskAsync("status")).GetProperty("slices_fetching").GetInt32() > 0,
            "the other node to start fetching", Model);
        await swarm[0].KillAsync();
        await swarm[0].RestartAsync();
        Assert.Equal("owner", GetPauseReason(await swarm[0].AskAsync("status")));
        await swarm.WaitForPeersAsync(swarm[1], others: 1);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        Assert.Equal(0, await swarm[1].GetReceivedBytesAsync());

        Assert.Null(GetPauseReason(await swarm[0].AskAsync("resume")));
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
    }

    [Fact]
    public async Task PausedNode_FetchesNothingUntilResumed()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm[1].AskAsync("pause");
        await swarm.DonateAsync(1, "50MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 2, shards: 1, ModelFolder.MiB), Model);
        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("plan")).ToString().Contains("paused", StringComparison.Ordinal),
            "the plan to report the pause", Model);
        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[1]));
        await swarm[1].AskAsync("resume");
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
    }

    private static string? GetPauseReason(JsonElement reply) =>
        reply.GetProperty("paused").EnumerateArray().Select(r => r.GetProperty("reason").GetString()).SingleOrDefault();
}
