using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for attached commits that have too few copies.</summary>
public sealed class CommitRemedyTests
{
    [RemedyTheory("commit-at-risk"), EachSurface]
    public async Task CommitThatOnlyAPausedHolderHas_IsNotSafe_AndHoldsUpADrain_UntilResume(Surface surface)
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        await using var hub = await HubUnderTest.StartAsync();
        // A paused node would still send a small file.
        var commit = await EditWhilePausedAsync(rig, hub, ("tokenizer.json", 3_000_000));
        var founder = rig.Swarm[0];
        await founder.AskAsync("pause");
        await rig.Node.AskAsync("resume");
        await founder.AskAsync("network", "set", "--copies", "1");
        rig.State = founder.State;
        var problem = await rig.WaitForAsync("commit-at-risk");
        await WaitForRiskAsync(rig, rig.Node, "unreachable");
        await founder.AskAsync("drain", "--yes");
        await rig.Swarm.UntilAsync(
            async () => (await founder.AskAsync("drain", "show")).GetRawText()
                .Contains($"confirm the commit {commit.Commit[..12]}", StringComparison.Ordinal),
            "the drain to wait for the commit");

        if (surface == Surface.Terminal) await rig.RunAsync(problem.Command);
        else await rig.Browser.PressAsync(await rig.WaitForAsync("paused"), RemedyActionKind.Resume);

        await rig.WaitUntilClearedAsync(problem);
        await rig.Swarm.UntilAsync(
            async () => (await founder.AskAsync("drain", "show")).GetProperty("slices_left").GetInt32() == 0,
            "the drain to finish");
        await founder.KillAsync();
        await rig.RestartAsync();
        await WaitForRiskAsync(rig, rig.Node, "safe");
        await rig.Node.AssertRestoresAsync(LabUnderTest.Model, commit.Folder);
    }

    [RemedyTheory("commit-lost"), EachSurface]
    public async Task CommitWhoseOnlyHolderHasLeft_IsLost_UntilAdd(Surface surface)
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var rig = await RemedyRig.StartWithDiskAsync(hub.Url);
        var commit = await EditWhilePausedAsync(rig, hub, (LabUnderTest.Template, 100));
        await rig.Swarm[0].AskAsync("network", "leave", "--yes");
        await rig.Node.AskAsync("resume");
        var problem = await rig.WaitForAsync("commit-lost");
        await WaitForRiskAsync(rig, rig.Node, "lost");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Add, $"{problem.Command} --hub {hub.Url}");

        await rig.WaitUntilClearedAsync(problem);
        await WaitForRiskAsync(rig, rig.Node, "critical");
        await rig.Node.AssertRestoresAsync(LabUnderTest.Model, commit.Folder);
    }

    private static async Task<HubRepository> EditWhilePausedAsync(
        RemedyRig rig, HubUnderTest hub, (string Path, int Bytes) file)
    {
        await rig.Swarm.DonateAsync(0, "50MB");
        var lab = new LabUnderTest(rig.Swarm, hub);
        await lab.ReleaseAsync((LabUnderTest.Weights, 50_000));
        await WaitForRiskAsync(rig, rig.Swarm[0], "safe");
        await rig.Node.AskAsync("pause");
        var commit = await lab.ReleaseAsync(file);
        await WaitForRiskAsync(rig, rig.Node, "critical");
        return commit;
    }

    private static Task WaitForRiskAsync(RemedyRig rig, DaemonProcess node, string risk) => rig.Swarm.UntilAsync(
        async () => (await node.RunAsync("health", LabUnderTest.Model)).Json.TryGetProperty("models", out var models)
            && models[0].GetProperty("risk").GetString() == risk,
        $"the model to be {risk}");
}
