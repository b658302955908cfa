using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Bandwidth;

/// <summary>A paused node transfers nothing, and its copies count like those of a node that is off.</summary>
public sealed class PauseTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task PausedHolder_SendsNothing_EvenAfterKill()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var paused = await swarm[0].AskAsync("pause", "8h");
        Assert.Equal("owner", GetPauseReason(paused));
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB), Model);
        await swarm.DonateAsync(1, "50MB");
        await WaitForRiskAsync(swarm, swarm[1], "unreachable");
        await swarm[0].KillAsync();
        await swarm[0].RestartAsync();
        Assert.Equal("owner", GetPauseReason(await swarm[0].AskAsync("status")));
        await swarm.WaitForPeersAsync(swarm[1], others: 1);
        await WaitForRiskAsync(swarm, swarm[1], "unreachable");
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

    [Fact]
    public async Task ForgottenPause_StopsCounting_IsShownEverywhere_AndEndsWithResume()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var (founder, volunteer) = (swarm[0], swarm[1]);
        await swarm.DonateAsync(1, "50MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 3, shards: 1, ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(founder, Model, 2);

        await volunteer.AskAsync("pause");
        await swarm.UntilAsync(
            async () => (await Swarm.GetHealthAsync(founder, Model)).GetProperty("copies").GetProperty("counted")
                .GetInt32() == 1,
            "the paused copy to stop counting", Model);

        var health = await Swarm.GetHealthAsync(founder, Model);
        Assert.NotEqual("safe", health.GetProperty("risk").GetString());
        Assert.Equal(["paused"], ListField(health, "holder_conditions", "condition"));
        Assert.Equal(["paused"], ListField(await founder.AskAsync("peers"), "peers", "standing"));
        Assert.Contains("paused", ListField(await founder.AskAsync("network", "members"), "members", "standing"));
        Assert.Contains("paused for", (await founder.AskAsync("why", Model)).ToString(), StringComparison.Ordinal);

        await founder.AskAsync("pause");
        await swarm.UntilAsync(
            async () => (await volunteer.FindProblemAsync("paused")).ToString()!
                .Contains("Other nodes are waiting", StringComparison.Ordinal),
            "the owner to be told", Model);

        await founder.AskAsync("resume");
        await volunteer.AskAsync("resume");
        await swarm.WaitForCopiesAsync(founder, Model, 2);
        Assert.Equal(["counted"], ListField(await founder.AskAsync("peers"), "peers", "standing"));
    }

    private static Task WaitForRiskAsync(Swarm swarm, DaemonProcess node, string risk) => swarm.UntilAsync(
        async () => await node.RunAsync("health", Model) is { ExitCode: 0 or 10 } health
            && ListField(health.Json, "models", "risk").Contains(risk),
        $"the model to be {risk}", Model);

    private static IEnumerable<string?> ListField(JsonElement reply, string list, string field) =>
        reply.GetProperty(list).EnumerateArray().Select(item => item.GetProperty(field).GetString());

    private static string? GetPauseReason(JsonElement reply) =>
        reply.GetProperty("paused").EnumerateArray().Select(r => r.GetProperty("reason").GetString()).SingleOrDefault();
}
