using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for a disk that is failing, slow, unsuited or already taken back.</summary>
public sealed class DiskRetirementRemedyTests
{
    private const string Withdrawn = "org/withdrawn";

    [RemedyTheory("disk-fails"), EachSurface]
    [Trait("takes", "long")]
    public async Task DiskFails_TakeBack(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(copies: 2);
        await using var faulty = await JoinAsync(rig, TimeProvider.System);
        await faulty.AskAsync("donate", "50MB", rig.Swarm.At("failing disk"));
        await rig.Swarm.WaitForCopiesAsync(rig.Node, RemedyRig.Model, 2);
        faulty.Faults.Unreadable = RemedyRig.Shard;
        Assert.Equal(6, (await faulty.RunAsync("verify")).ExitCode);
        var problem = await rig.WaitForAsync("disk-fails");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.StopDonating);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("disk-slow"), EachSurface]
    [Trait("takes", "long")]
    public async Task DiskSlow_Verify(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        var time = new SkippingTimeProvider();
        await using var slow = await JoinAsync(rig, time);
        var folder = ModelFolder.Create(rig.Swarm.At("large"), seed: 2, shards: 1, 20 * ModelFolder.MiB);
        await slow.AskAsync("add", folder, "--name", "org/large", "--licence", "MIT");
        slow.Faults.OnRead = () => time.Skip(TimeSpan.FromMilliseconds(400));
        await slow.AskAsync("verify");
        var problem = await rig.WaitForAsync("disk-slow");
        var retry = await rig.PrepareRetryAsync(
            surface, problem, RemedyActionKind.Verify, problem.FindCommand("verify"));

        slow.Faults.OnRead = null;
        await retry();

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("disk-unsuited"), EachSurface]
    [Trait("takes", "long")]
    public async Task DiskUnsuited_TakeBack(Surface surface)
    {
        await using var disk = await UsbDisk.CreateAsync(64 * ModelFolder.MiB);
        await using var rig = await RemedyRig.StartAsync();
        await rig.Node.AskAsync("donate", "20MB", disk.At("donation"));
        // Earlier versions stored files at their full length.
        await rig.RestartAsync(() => rig.Machine.MustAsync(
            "sed", "-i", "s/\"cut_files\": true/\"cut_files\": false/", disk.At("donation", ".weightswarm-donation")));
        var problem = await rig.WaitForAsync("disk-unsuited");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.StopDonating);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("files-left-behind"), EachSurface]
    [Trait("takes", "long")]
    public async Task FilesLeftBehind_DonateAgain(Surface surface)
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        var problem = await LeaveFilesBehindAsync(rig);

        Assert.Contains(Withdrawn, (await rig.RunAsync(problem.Command)).Output, StringComparison.Ordinal);
        if (surface == Surface.Terminal) await rig.RunAsync(problem.FindCommand("donate SIZE"), ("SIZE", "50MB"));
        else await rig.Browser.PressAsync(problem, RemedyActionKind.Donate, ("size", "50MB"));

        await rig.AssertResolvedAsync(problem, holder: rig.Swarm[0]);
        await rig.Node.RestartAsync();
        await rig.Swarm.UntilAsync(
            async () => (await rig.Node.RunAsync("restore", Withdrawn, rig.Swarm.At("restored"))).ExitCode == 0,
            "the files to be managed again");
        ModelFolder.AssertSame(rig.Swarm.At("withdrawn"), rig.Swarm.At("restored"));
    }

    /// <summary>Takes back a donation that holds a model which is no longer in the catalogue.</summary>
    private static async Task<ReportedProblem> LeaveFilesBehindAsync(RemedyRig rig)
    {
        await rig.Swarm.AddAsync(0, ModelFolder.Create(rig.Swarm.At("withdrawn"), seed: 2, shards: 1, 5000), Withdrawn);
        await rig.Swarm.WaitUntilHeldAsync(rig.Node, Withdrawn);
        await rig.Swarm[0].AskAsync("withdraw", Withdrawn);
        // The other model needs a new holder before the donation can be returned.
        var spare = await rig.AddNodeAsync();
        await rig.Swarm.JoinAsync([spare]);
        await spare.AskAsync("donate", "50MB", rig.Swarm.At("spare"));
        await rig.Node.AskAsync("donate", "0", rig.Donation);
        return await rig.WaitForAsync("files-left-behind");
    }

    /// <summary>Starts a daemon with injectable faults, which becomes the one that <c>doctor</c> examines.</summary>
    private static async Task<InProcessDaemon> JoinAsync(RemedyRig rig, TimeProvider time)
    {
        var node = await InProcessDaemon.StartAsync(rig.Swarm.At("faulty"), time);
        await node.AskAsync("network", "join", await rig.Node.GetInviteAsync());
        await rig.Swarm.UntilAsync(
            async () => (await node.RunAsync("show", RemedyRig.Model)).ExitCode == 0, "the catalogue to arrive");
        rig.State = node.State;
        return node;
    }

    /// <summary>Simulates slow operations without waiting for them.</summary>
    private sealed class SkippingTimeProvider : TimeProvider
    {
        private long _addedTicks;

        public void Skip(TimeSpan span) =>
            Interlocked.Add(ref _addedTicks, (long)(span.TotalSeconds * TimestampFrequency));

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _addedTicks);
    }
}
