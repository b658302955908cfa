using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for problems with follow rules.</summary>
public sealed class FollowRemedyTests
{
    [RemedyTheory("follow-limited"), EachSurface]
    [Trait("takes", "long")]
    public async Task UsedBudget_Raise(Surface surface)
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var rig = await RemedyRig.StartWithDiskAsync(hub.Url);
        await FollowAsync(rig, hub, "--budget", "100kB");
        var problem = await rig.WaitForAsync("follow-limited");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.SetRuleBudget);

        await rig.AssertResolvedAsync(problem);
        await WaitUntilAddedAsync(rig, "lab/model");
    }

    [RemedyTheory("follow-missed"), EachSurface]
    public async Task UnfamiliarLicence_Add(Surface surface)
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var rig = await RemedyRig.StartWithDiskAsync(hub.Url);
        await FollowAsync(rig, hub);
        var folder = ModelFolder.Create(rig.Swarm.At("next"), seed: 8, shards: 2, 100_000);
        hub.Add(new HubRepository("lab/more", folder) { Licence = "llama3.1" });
        var problem = await rig.WaitForAsync("follow-missed");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Add);

        await rig.AssertResolvedAsync(problem);
        await WaitUntilAddedAsync(rig, "lab/more");
    }

    [RemedyTheory("follow-missed"), EachSurface]
    [Trait("takes", "long")]
    public async Task UnfamiliarLicence_Exclude(Surface surface)
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var rig = await RemedyRig.StartWithDiskAsync(hub.Url);
        await FollowAsync(rig, hub, "--exclude", "*-GGUF");
        var folder = ModelFolder.Create(rig.Swarm.At("next"), seed: 8, shards: 2, 100_000);
        hub.Add(new HubRepository("lab/more", folder) { Licence = "llama3.1" });
        var problem = await rig.WaitForAsync("follow-missed");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.ExcludeFromRule, problem.FindCommand("--exclude"));

        await rig.WaitUntilClearedAsync(problem);
        Assert.Contains("*-GGUF", $"{await rig.Node.AskAsync("follow")}", StringComparison.OrdinalIgnoreCase);
    }

    [RemedyTheory("dependency-missing"), EachSurface]
    public async Task SkippedDependency_Add(Surface surface)
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var rig = await RemedyRig.StartWithDiskAsync(hub.Url);
        await FollowAsync(rig, hub, "--exclude", "other/*");
        var folder = rig.Swarm.At("adapter");
        ModelFolder.Write(folder, "adapter_model.bin", 20_000, seed: 4);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "adapter_config.json"), """{"base_model_name_or_path": "other/base"}""");
        hub.Add(new HubRepository("other/base", ModelFolder.Create(rig.Swarm.At("base"), seed: 8, shards: 1, 100_000)));
        hub.Add(new HubRepository("lab/my-adapter", folder));
        var problem = await rig.WaitForAsync("dependency-missing");
        var shown = await rig.RunAsync($"{problem.Command.Split(" add ")[0]} show lab/my-adapter");
        Assert.Contains("--hub", shown.Output, StringComparison.Ordinal);

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Add);

        await rig.WaitUntilClearedAsync(problem);
        await WaitUntilAddedAsync(rig, "other/base");
    }

    [RemedyTheory("commit-missing"), EachSurface]
    public async Task MissingCommit_FallsBackOnTheEarlierOne_UntilAdd(Surface surface)
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var rig = await RemedyRig.StartWithDiskAsync(hub.Url);
        await rig.Swarm.DonateAsync(0, "50MB");
        var lab = new LabUnderTest(rig.Swarm, hub);
        var first = await lab.ReleaseAsync((LabUnderTest.Weights, 50_000));
        await rig.Swarm.WaitUntilHeldAsync(rig.Node, LabUnderTest.Model);
        await rig.Node.AskAsync("pause");
        await lab.WaitForMainAsync(rig.Node, await lab.ReleaseAsync((LabUnderTest.Template, 100)));
        await rig.Swarm[0].KillAsync();
        await rig.Node.AskAsync("resume");
        var problem = await rig.WaitForAsync("commit-missing");
        await rig.Node.AssertRestoresAsync(LabUnderTest.Model, first.Folder);

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Add, $"{problem.Command} --hub {hub.Url}");

        await rig.WaitUntilClearedAsync(problem);
        await rig.Node.AssertRestoresAsync(LabUnderTest.Model, lab.Commits[^1].Folder);
    }

    [RemedyTheory("follow-failing"), EachSurface]
    [Trait("takes", "long")]
    public async Task FailingHub_Retry(Surface surface)
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var rig = await RemedyRig.StartWithDiskAsync(hub.Url);
        await FollowAsync(rig, hub, "--min-likes", "1");
        var behave = hub.Misbehave;
        hub.Misbehave = request =>
        {
            request.Response.StatusCode = 403;
            return Task.FromResult(true);
        };
        var problem = await rig.WaitForAsync("follow-failing");
        var retry = await rig.PrepareRetryAsync(surface, problem, RemedyActionKind.CheckRules);

        hub.Misbehave = behave;
        await retry();

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("follow-failing"), EachSurface]
    [Trait("takes", "long")]
    public async Task FailingHub_Unfollow(Surface surface)
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var rig = await RemedyRig.StartWithDiskAsync(hub.Url);
        await FollowAsync(rig, hub, "--min-likes", "1");
        hub.Misbehave = request =>
        {
            request.Response.StatusCode = 403;
            return Task.FromResult(true);
        };
        var problem = await rig.WaitForAsync("follow-failing");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Unfollow, problem.FindCommand("unfollow"));

        await rig.AssertResolvedAsync(problem);
    }

    private static Task WaitUntilAddedAsync(RemedyRig rig, string model) => rig.Swarm.UntilAsync(
        async () => (await rig.Node.RunAsync("show", model)).ExitCode == 0, $"{model} to be added");

    private static async Task FollowAsync(RemedyRig rig, HubUnderTest hub, params string[] options)
    {
        await rig.Swarm[0].AskAsync("network", "curator", "add", rig.Node.Id);
        await rig.Node.WaitUntilCuratorAsync();
        hub.Add(new HubRepository("lab/model", ModelFolder.Create(rig.Swarm.At("lab"), seed: 7, shards: 2, 100_000)));
        await rig.Node.AskAsync(["follow", "lab/m*", "--hub", hub.Url, .. options]);
    }
}
