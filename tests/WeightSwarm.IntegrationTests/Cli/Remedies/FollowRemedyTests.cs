using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for problems with follow rules.</summary>
public sealed class FollowRemedyTests
{
    [RemedyFact("follow-limited")]
    [Trait("takes", "long")]
    public async Task UsedBudget_Raise()
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        await using var hub = await FollowAsync(rig, "--budget", "100kB");
        var problem = await rig.WaitForAsync("follow-limited");

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
        await rig.Swarm.UntilAsync(
            async () => (await rig.Node.RunAsync("show", "lab/model")).ExitCode == 0, "the model to be added");
    }

    [RemedyFact("follow-missed")]
    public async Task UnfamiliarLicence_Add()
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        await using var hub = await FollowAsync(rig);
        var folder = ModelFolder.Create(rig.Swarm.At("next"), seed: 8, shards: 2, 100_000);
        hub.Add(new HubRepository("lab/more", folder) { Licence = "llama3.1" });
        var problem = await rig.WaitForAsync("follow-missed");

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
        (await rig.Node.RunAsync("show", "lab/more")).Succeeded();
    }

    [RemedyFact("dependency-missing")]
    public async Task SkippedDependency_Add()
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        await using var hub = await FollowAsync(rig, "--exclude", "other/*");
        var folder = rig.Swarm.At("adapter");
        ModelFolder.Write(folder, "adapter_model.bin", 20_000, seed: 4);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "adapter_config.json"), """{"base_model_name_or_path": "other/base"}""");
        hub.Add(new HubRepository("other/base", ModelFolder.Create(rig.Swarm.At("base"), seed: 8, shards: 1, 100_000)));
        hub.Add(new HubRepository("lab/my-adapter", folder));
        var problem = await rig.WaitForAsync("dependency-missing");

        await rig.RunAsync(problem.Command);

        await rig.WaitUntilClearedAsync(problem);
        (await rig.Node.RunAsync("show", "other/base")).Succeeded();
    }

    [RemedyFact("commit-missing")]
    public async Task MissingCommit_FallsBackOnTheEarlierOne_UntilAdd()
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        await rig.Swarm.DonateAsync(0, "50MB");
        await using var hub = await HubUnderTest.StartAsync();
        var lab = new LabUnderTest(rig.Swarm, hub);
        var first = await lab.ReleaseAsync((LabUnderTest.Weights, 50_000));
        await rig.Swarm.WaitUntilHeldAsync(rig.Node, LabUnderTest.Model);
        await rig.Node.AskAsync("pause");
        await lab.WaitForMainAsync(rig.Node, await lab.ReleaseAsync((LabUnderTest.Template, 100)));
        await rig.Swarm[0].KillAsync();
        await rig.Node.AskAsync("resume");
        var problem = await rig.WaitForAsync("commit-missing");
        await rig.Node.AssertRestoresAsync(LabUnderTest.Model, first.Folder);

        await rig.RunAsync($"{problem.Command} --hub {hub.Url}");

        await rig.WaitUntilClearedAsync(problem);
        await rig.Node.AssertRestoresAsync(LabUnderTest.Model, lab.Commits[^1].Folder);
    }

    [RemedyFact("follow-failing")]
    [Trait("takes", "long")]
    public async Task FailingHub_Retry()
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        await using var hub = await FollowAsync(rig, "--min-likes", "1");
        var behave = hub.Misbehave;
        hub.Misbehave = request =>
        {
            request.Response.StatusCode = 403;
            return Task.FromResult(true);
        };
        var problem = await rig.WaitForAsync("follow-failing");
        hub.Misbehave = behave;

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
    }

    private static async Task<HubUnderTest> FollowAsync(RemedyRig rig, params string[] options)
    {
        await rig.Swarm[0].AskAsync("network", "curator", "add", rig.Node.Id);
        await rig.Node.WaitUntilCuratorAsync();
        var hub = await HubUnderTest.StartAsync(
            new HubRepository("lab/model", ModelFolder.Create(rig.Swarm.At("lab"), seed: 7, shards: 2, 100_000)));
        await rig.Node.AskAsync(["follow", "lab/m*", "--hub", hub.Url, .. options]);
        return hub;
    }
}
