using System.IO.MemoryMappedFiles;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Node.Clocks;
using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Node.Upgrades;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for problems with the owner's own models.</summary>
public sealed class ModelRemedyTests
{
    private const string Other = "org/other";

    [RemedyTheory("model-not-added"), EachSurface]
    [Trait("takes", "long")]
    public async Task ModelNotAdded_CancelJob(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        var folder = ModelFolder.Create(rig.Swarm.At("hub"), seed: 2, shards: 2, 2 * ModelFolder.MiB);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(Other, folder));
        hub.Misbehave = HubFaults.WrongByte(RemedyRig.Shard, times: 2);
        await rig.Swarm.DonateAsync(0, "50MB");
        (await rig.Node.RunAsync("add", Other, "--hub", hub.Url)).Failed(6, "wrong-bytes");
        var problem = await rig.WaitForAsync("model-not-added");

        Assert.Contains(Other, (await rig.RunAsync(problem.Command)).Output, StringComparison.Ordinal);
        await rig.ApplyAsync(surface, problem, RemedyActionKind.CancelJob, problem.FindCommand("jobs cancel"));

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("models-withdrawn"), EachSurface]
    [Trait("takes", "long")]
    public async Task ModelsWithdrawn_Delete(Surface surface)
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        await rig.Swarm.AddAsync(0, ModelFolder.Create(rig.Swarm.At("wrong"), seed: 2, shards: 1, 5000), Other);
        await rig.Swarm.WaitUntilHeldAsync(rig.Node, Other);
        await rig.Swarm[0].AskAsync("withdraw", Other);
        var problem = await rig.WaitForAsync("models-withdrawn");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Remove, $"{problem.FindCommand("unshare")} --yes");

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("models-withdrawn"), EachSurface]
    [Trait("takes", "long")]
    public async Task ModelsWithdrawn_ByACurator_Relist(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2, copies: 2);
        var curator = rig.Swarm[1];
        await rig.Node.AskAsync("network", "curator", "add", curator.Id);
        await curator.WaitUntilCuratorAsync();
        await rig.Swarm.DonateAsync(0, "50MB");
        await rig.Swarm.AddAsync(1, ModelFolder.Create(rig.Swarm.At("other"), seed: 2, shards: 1, 5000), Other);
        await rig.Swarm.WaitUntilHeldAsync(rig.Node, Other);
        await curator.AskAsync("withdraw", Other);
        var problem = await rig.WaitForAsync("models-withdrawn");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Relist);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("model-at-risk"), EachSurface]
    [Trait("takes", "long")]
    public async Task ModelAtRisk_RemovedOnPurpose_Withdraw(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        await rig.Node.AskAsync("unshare", RemedyRig.Model, "--now", "--yes");
        ReportedProblem? problem = null;
        await rig.Swarm.UntilAsync(
            async () => (problem = (await rig.DiagnoseAsync()).FirstOrDefault(
                one => one.Command.Contains(" withdraw ", StringComparison.Ordinal))) is not null,
            "doctor to suggest the withdrawal");

        await rig.ApplyAsync(surface, problem!, RemedyActionKind.Withdraw);

        await rig.WaitUntilClearedAsync(problem!);
    }

    [RemedyFact("model-incomplete")]
    public async Task ModelIncomplete_AddAgain()
    {
        await using var rig = await RemedyRig.StartAsync();
        var folder = ModelFolder.Create(rig.Swarm.At("second model"), seed: 2, shards: 2, 5000);
        var (shard, aside) = (Path.Combine(folder, RemedyRig.Shard), rig.Swarm.At("aside"));
        File.Move(shard, aside);
        await rig.Swarm.AddAsync(0, folder, Other);
        var problem = await rig.WaitForAsync("model-incomplete");

        Assert.Contains(RemedyRig.Shard, (await rig.RunAsync(problem.Command)).Output, StringComparison.Ordinal);
        File.Move(aside, shard);
        await rig.RunAsync(problem.FindCommand(" add"), ("PATH", folder));

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("folder-changed")]
    [Trait("takes", "long")]
    public async Task FolderChanged_FileEdited_AddAgain()
    {
        await using var rig = await RemedyRig.StartAsync();
        var folder = ModelFolder.Create(rig.Swarm.At("owner's second"), seed: 2, shards: 2, 5000);
        await rig.Swarm.AddAsync(0, folder, Other);
        ModelFolder.Write(folder, "config.json", 900, seed: 3);
        var problem = await rig.WaitForAsync("folder-changed");

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("folder-changed"), EachSurface]
    [Trait("takes", "long")]
    public async Task FolderChanged_FolderDeleted_Unshare(Surface surface)
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        rig.State = rig.Swarm[0].State;
        // Move the folder atomically, because a partly deleted folder has a different remedy.
        Directory.Move(rig.Shared, rig.Swarm.At("bin"));
        var problem = await rig.WaitForAsync("folder-changed");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Remove);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("copy-damaged")]
    [Trait("takes", "long")]
    public async Task CopyDamaged_RestoreAndAddAgain()
    {
        using var volume = new TmpfsVolume(16 * ModelFolder.MiB);
        await using var rig = await RemedyRig.StartWithDiskAsync();
        var owner = rig.Swarm[0];
        var folder = ModelFolder.Create(volume.At("second model"), seed: 2, shards: 2, 5000);
        await rig.Swarm.AddAsync(0, folder, Other);
        await rig.Swarm.WaitForCopiesAsync(owner, Other, 2);
        var (shard, restored) = (Path.Combine(folder, RemedyRig.Shard), rig.Swarm.At("restored"));
        FlipSilently(shard);
        Assert.Equal(6, (await owner.RunAsync("verify")).ExitCode);
        rig.State = owner.State;
        var problem = await rig.WaitForAsync("copy-damaged");

        await rig.RunAsync(problem.Command, ("DIR", restored));
        File.Copy(Path.Combine(restored, RemedyRig.Shard), shard, overwrite: true);
        await rig.RunAsync(problem.FindCommand(" add "));

        await rig.AssertResolvedAsync(problem, holder: owner);
        await owner.AssertRestoresAsync(Other, restored);
    }

    [RemedyTheory("not-checked"), EachSurface]
    [Trait("takes", "long")]
    public async Task NotChecked_Verify(Surface surface)
    {
        using var calendar = new ShiftedWallClock();
        await using var rig = await RemedyRig.StartAsync();
        // The pause stops the scrub, so that only the command can clear the problem.
        await rig.Node.AskAsync("pause");
        calendar.Shift(days: 2);
        await rig.RestartAsync(start: new DaemonStart { Wrapper = [.. rig.Start.Wrapper, .. calendar.Start.Wrapper] });
        var problem = await rig.WaitForAsync("not-checked");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Verify);

        await rig.WaitUntilClearedAsync(problem);
        await rig.Node.AskAsync("resume");
        await rig.AssertResolvedAsync(problem);
    }

    /// <summary>
    /// Flips a bit and keeps the file's timestamps, like bit rot. On tmpfs, writing to a mapped page that was read
    /// first does not update them.
    /// </summary>
    private static void FlipSilently(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        using var mapped = MemoryMappedFile.CreateFromFile(
            file, mapName: null, capacity: 0, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, true);
        using var view = mapped.CreateViewAccessor();
        view.Write(1000, (byte)(view.ReadByte(1000) ^ 1));
    }
}
