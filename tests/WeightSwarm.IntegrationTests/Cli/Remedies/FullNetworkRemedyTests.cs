using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for models that get no second copy because the other node is full.</summary>
public sealed class FullNetworkRemedyTests
{
    private const string New = "org/new";

    [RemedyFact("model-at-risk")]
    public async Task VanishedLastCopy_IsAProblemDespiteFewCopies_UntilSomeoneWithSpaceIsInvited()
    {
        var start = new DaemonStart { Options = ["--local-origins"] };
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, start: start);
        var (founder, model) =
            (swarm[0], new HubRepository(New, ModelFolder.Create(swarm.At("hub"), 1, shards: 4, ModelFolder.MiB)));
        await using var hub = await HubUnderTest.StartAsync(model);
        await swarm.DonateAsync(1, "3MB");
        await swarm.AddAsync(0, model.Folder, New, "--origin", $"{hub.Url}/{New}/resolve/{model.Commit}/");
        await swarm.WaitForProblemAsync(founder, "model-at-risk", "danger");
        await founder.AskAsync("acknowledge", "few-copies");
        Assert.Null(await founder.FindProblemAsync("model-at-risk"));

        hub.Remove(New);
        var problem = await swarm.WaitForProblemAsync(founder, "model-at-risk", "danger");

        Assert.StartsWith($"{New} is gone from ", problem.GetProperty("text").GetString());
        Assert.Equal(11, (await founder.RunAsync("doctor")).ExitCode);
        Assert.EndsWith(" invite", problem.GetProperty("command").GetString());
        await swarm.AddNodesAsync(1, start);
        await swarm[2].AskAsync("network", "join", await founder.GetInviteAsync());
        await swarm.DonateAsync(2, "50MB");
        await swarm.WaitForCopyCountAsync(founder, New, 2);
        Assert.Null(await founder.FindProblemAsync("model-at-risk"));
    }
}
