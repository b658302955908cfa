using WeightSwarm.IntegrationTests.Cli.Remedies;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Notifications;

/// <summary><c>acknowledge single-copy</c> silences only the warning about having one copy.</summary>
public sealed class SingleCopyTests
{
    private const string Model = "org/model";

    [Fact]
    [Trait("takes", "long")]
    public async Task Acknowledgement_SurvivesARestart_AndHidesNoLoss()
    {
        await using var chat = await WebhookSink.StartAsync();
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        var (node, folder) = (swarm[0], ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB));
        await swarm.AddAsync(0, folder, Model);
        await node.AskAsync("notify", "add", chat.Address);
        Assert.True((await node.AskAsync("doctor")).GetProperty("all_well").GetBoolean());

        await node.AskAsync("acknowledge", "single-copy");
        await node.StopAsync();
        await node.RestartAsync();

        await swarm.UntilAsync(async () => await ListAsync(node) is ["no-backup", "single-copy"], "only notes");
        Assert.True((await node.AskAsync("doctor")).GetProperty("all_well").GetBoolean());
        var health = await node.RunAsync("health");
        Assert.Equal(10, health.ExitCode);
        Assert.Equal("critical", health.Json.GetProperty("models")[0].GetProperty("risk").GetString());

        File.Delete(Directory.GetFiles(folder, "*.bin")[0]);
        await node.RunAsync("verify");
        await swarm.UntilAsync(
            () => Task.FromResult(chat.ReportedProblems.Contains("model-at-risk")), "the alert about the loss");
        Assert.Contains("model-at-risk", await ListAsync(node));
        Assert.DoesNotContain("-model-at-risk", chat.ReportedProblems);
        Assert.DoesNotContain("-no-spare-node", chat.ReportedProblems);
    }

    [Fact]
    public async Task Acknowledgement_EndsWhenAnotherNodeJoins()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        var node = swarm[0];
        await node.AskAsync("acknowledge", "single-copy");
        Assert.Equal(["no-backup", "single-copy"], await ListAsync(node));

        await swarm.AddNodesAsync(1);
        (await swarm[1].RunAsync("acknowledge", "single-copy")).Failed(5, "no-network", "weightswarm setup");
        await swarm.JoinAsync([swarm[1]]);

        Assert.DoesNotContain("single-copy", await ListAsync(node));
        (await node.RunAsync("acknowledge", "single-copy")).Failed(5, "not-alone");
        await swarm[1].KillAsync();
        await node.StopAsync();
        await node.RestartAsync();
        Assert.DoesNotContain("single-copy", await ListAsync(node));
    }

    private static async Task<List<string>> ListAsync(DaemonProcess node) =>
        [.. ReportedProblem.ReadAll((await node.RunAsync("doctor")).Json).Select(problem => problem.Name)];
}
