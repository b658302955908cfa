using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for a handover that nobody can take, in a network of two.</summary>
public sealed class HandoverRemedyTests
{
    [RemedyTheory("handover-blocked"), EachSurface]
    public async Task StopDonating_CancelKeepsTheCopy_AndADeadlineEndsTheWait(Surface surface)
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        await rig.Swarm.WaitForCopiesAsync(rig.Node, RemedyRig.Model, 2);
        await rig.Node.AskAsync("donate", "0", rig.Donation);
        var problem = await rig.WaitForAsync("handover-blocked");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.CancelHandover, problem.FindCommand("MB "));

        await rig.WaitUntilClearedAsync(problem);
        await rig.Swarm.WaitUntilHeldAsync(rig.Node, RemedyRig.Model);
        await rig.Node.AskAsync("donate", "0", rig.Donation);
        problem = await rig.WaitForAsync("handover-blocked");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.ForceHandover, problem.FindCommand("--deadline"));

        await rig.Swarm.UntilAsync(
            async () => (await rig.Node.AskAsync("donations")).GetProperty("donations").GetArrayLength() == 0,
            "the folder to be returned");
        await rig.AssertResolvedAsync(problem, holder: rig.Swarm[0]);
    }

    [RemedyTheory("handover-blocked"), EachSurface]
    public async Task Consent_LeavesOneCopy_WithoutADeadline(Surface surface)
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        await rig.Swarm.WaitForCopiesAsync(rig.Node, RemedyRig.Model, 2);
        await rig.Node.AskAsync("donate", "0", rig.Donation);
        var problem = await rig.WaitForAsync("handover-blocked");
        var ask = ShellQuoting.Quote(problem.FindCommand("donate 0"));

        await rig.ApplyAsync(surface, problem, RemedyActionKind.LeaveOneCopy, $"echo y | script -qec {ask} /dev/null");

        await rig.Swarm.UntilAsync(
            async () => (await rig.Node.AskAsync("donations")).GetProperty("donations").GetArrayLength() == 0,
            "the folder to be returned");
        await rig.AssertResolvedAsync(problem, holder: rig.Swarm[0]);
    }
}
