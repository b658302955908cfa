using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for a donated disk that is missing, read-only, inaccessible or full.</summary>
public sealed class DiskRemedyTests
{
    [RemedyFact("donation-away")]
    public async Task DonationAway_Mount()
    {
        await using var rig = await StartWithLastCopyAsync();
        await rig.Machine.MustAsync("umount", "--lazy", rig.Disk);
        var problem = await rig.WaitForAsync("donation-away");

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("donation-away"), EachSurface]
    [Trait("takes", "long")]
    public async Task DonationAway_Forget_DeletesNothingWhenTheDiskReturns(Surface surface)
    {
        await using var rig = await StartWithLastCopyAsync();
        await rig.Machine.MustAsync("umount", "--lazy", rig.Disk);
        var problem = await rig.WaitForAsync("donation-away");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.StopDonating, problem.FindCommand("donate 0"));

        await rig.WaitUntilClearedAsync(problem);
        Assert.Empty((await rig.Node.AskAsync("donations")).GetProperty("donations").EnumerateArray());
        await rig.Machine.MustAsync("mount", rig.Disk);
        await rig.Node.AskAsync("donate", "50MB", rig.Donation);
        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("disk-read-only")]
    [Trait("takes", "long")]
    public async Task DiskReadOnly_Remount()
    {
        await using var rig = await StartWithLastCopyAsync();
        // A volume with files that are open for writing cannot be remounted.
        await rig.RestartAsync(() => rig.Machine.MustAsync("mount", "-o", "remount,ro", rig.Disk));
        var problem = await rig.WaitForAsync("disk-read-only");
        await rig.Swarm.WaitUntilHeldAsync(rig.Node, RemedyRig.Model);
        await rig.Node.AssertRestoresAsync(RemedyRig.Model, rig.Original);

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("wrong-owner")]
    [Trait("takes", "long")]
    public Task WrongOwner_UnwritableDonation_Chown() => AssertChownResolvesDonationAsync("go=rX");

    [RemedyFact("wrong-owner")]
    [Trait("takes", "long")]
    public Task WrongOwner_UnreadableDonation_Chown() => AssertChownResolvesDonationAsync("go=");

    [RemedyFact("files-refused")]
    [Trait("takes", "long")]
    public async Task FilesRefused_Chown()
    {
        await using var rig = await StartWithLastCopyAsync();
        await rig.RestartAsync(() => rig.Machine.MustAsync(
            "find", rig.Donation, "-name", RemedyRig.Shard, "-exec", "chown", "nobody:", "{}", "+", "-exec", "chmod",
            "600", "{}", "+"));
        await rig.Node.RunAsync("verify");
        var problem = await rig.WaitForAsync("files-refused");

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("files-missing")]
    [Trait("takes", "long")]
    public async Task FilesMissing_Mount()
    {
        await using var rig = await StartWithLastCopyAsync();
        var (models, member) = (Path.Combine(rig.Donation, "models"), Path.Combine(rig.Disk, "pool member"));
        await rig.RestartAsync(async () =>
        {
            await rig.Machine.MustAsync("cp", "--archive", models, member);
            await rig.Machine.MustAsync("find", models, "-name", RemedyRig.Shard, "-delete");
            await rig.Machine.AddToFstabAsync(member, models);
        });
        await rig.Node.RunAsync("verify");
        var problem = await rig.WaitForAsync("files-missing");

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("reverifying"), EachSurface]
    [Trait("takes", "long")]
    public async Task Reverifying_Verify(Surface surface)
    {
        await using var rig = await StartWithLastCopyAsync();
        // The pause stops the scrub, so that only the command can clear the problem.
        await rig.Node.AskAsync("pause");
        var backup = rig.Swarm.At("backup");
        await rig.RestartAsync(() => rig.Machine.MustAsync("cp", "--archive", rig.State, backup));
        await rig.RestartAsync(async () =>
        {
            await rig.Machine.MustAsync("rm", "--recursive", rig.State);
            await rig.Machine.MustAsync("mv", backup, rig.State);
        });
        var problem = await rig.WaitForAsync("reverifying");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Verify);

        await rig.WaitUntilClearedAsync(problem);
        await rig.Node.AskAsync("resume");
        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("disk-full"), EachSurface]
    [Trait("takes", "long")]
    public async Task DiskFull_DonateLess(Surface surface)
    {
        await using var rig = await StartWithLastCopyAsync();
        var filling = await rig.Machine.RunAsync($"cat /dev/zero >{ShellQuoting.Quote(rig.Disk)}/photos");
        Assert.NotEqual(0, filling.ExitCode);
        var problem = await rig.WaitForAsync("disk-full");

        if (surface == Surface.Terminal) await rig.RunAsync(problem.Command, ("SIZE", "2MB"));
        else
        {
            var question = await rig.Browser.PressAsync(problem, RemedyActionKind.Donate, ("size", "2MB"));
            (await question.PressAsync("Lower it to")).Succeeded();
        }

        await rig.AssertResolvedAsync(problem);
    }

    private static async Task AssertChownResolvesDonationAsync(string mode)
    {
        await using var rig = await StartWithLastCopyAsync();
        await rig.Machine.MustAsync("chmod", "-R", mode, rig.Donation);
        await rig.Machine.MustAsync("chown", "-R", "nobody:", rig.Donation);
        var problem = await rig.WaitForAsync("wrong-owner");

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
    }

    /// <summary>Stops the other holder, so that data lost from the disk cannot be fetched again unnoticed.</summary>
    private static async Task<RemedyRig> StartWithLastCopyAsync()
    {
        var rig = await RemedyRig.StartWithDiskAsync();
        await rig.Swarm[0].KillAsync();
        return rig;
    }
}
