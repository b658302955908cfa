using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Storage;

/// <summary>Donated disks die, move, go read-only and are restored from copies.</summary>
public sealed class DiskReplacementTests
{
    private const string Model = "org/model";
    private const int Slices = 6, MiB = ModelFolder.MiB;

    [Fact]
    public async Task AbsentDisk_IsForgottenDespiteADeadline_AndAdoptedWhenItReturns()
    {
        await using var swarm = await StartAsync();
        var donation = swarm.GetDonation(1);
        Directory.Move(donation, swarm.At("drawer"));
        Directory.CreateDirectory(donation);
        var reply = await swarm[1].AskAsync("donate", "0", donation, "--deadline", "1s");
        Assert.Empty(reply.GetProperty("donations").EnumerateArray());
        await WaitForHeldAsync(swarm, 0);

        // A new disk at the same path is accepted and filled.
        await swarm.DonateAsync(1, "50MB");
        await WaitForHeldAsync(swarm, Slices);

        // The old disk is swapped back in, and has the last copy.
        await swarm[0].KillAsync();
        Directory.Move(donation, swarm.At("dead"));
        Directory.Move(swarm.At("drawer"), donation);
        await swarm.DonateAsync(1, "50MB");
        await swarm[1].AskAsync("verify");
        await AssertRestoresAsync(swarm);
    }

    [Fact]
    public async Task AbsentDisk_IsReplacedByAnotherDiskAfterTheGracePeriod()
    {
        await using var swarm = await StartAsync();
        Directory.Move(swarm.GetDonation(1), swarm.At("drawer"));
        await swarm[1].AskAsync("donate", "50MB", swarm.At("other"));
        await WaitForDonationAsync(swarm, swarm.At("other"), held => held == Slices);
    }

    [Fact]
    public async Task MovedDisk_AndMovedStateFolder_AreServedFromTheirNewPaths()
    {
        await using var swarm = await StartAsync();
        await swarm[0].KillAsync();
        Directory.Move(swarm.GetDonation(1), swarm.At("moved"));
        var reply = await swarm[1].AskAsync("donate", "50MB", swarm.At("moved"));
        var moved = Assert.Single(reply.GetProperty("donations").EnumerateArray());
        Assert.Equal(Slices, moved.GetProperty("slices_held").GetInt32());

        await swarm[1].AskAsync("donate", "50MB");
        await swarm[1].AskAsync("donate", "0", swarm.At("moved"));
        await WaitForDonationAsync(swarm, Path.Combine(swarm[1].State, "donation"), held => held == Slices);
        await swarm[1].KillAsync();
        Directory.Move(swarm[1].State, swarm.At("new-state"));
        await using var daemon = await DaemonProcess.StartAsync(swarm.At("new-state"));
        await daemon.AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));
    }

    [Fact]
    public async Task ShrunkDonation_MovesSlicesToAnotherDonation_AndBothServeTheModel()
    {
        await using var swarm = await StartAsync();
        await swarm[0].KillAsync();
        await swarm[1].AskAsync("donate", "50MB", swarm.At("other"));
        await swarm.DonateAsync(1, "5MiB");
        await WaitForDonationAsync(swarm, swarm.At("other"), held => held == Slices - 2);
        await swarm[1].KillAsync();
        await swarm[1].RestartAsync();
        await AssertRestoresAsync(swarm);
        await swarm[1].AskAsync("pause");
        Directory.Delete(swarm.At("restored"), recursive: true);
        await AssertRestoresAsync(swarm);
        await swarm[1].AskAsync("resume");

        // One disk's absence leaves the other's slices served.
        Directory.Move(swarm.GetDonation(1), swarm.At("drawer"));
        await swarm[1].WaitForLogAsync("has become unavailable");
        await WaitForDonationAsync(swarm, swarm.At("other"), held => held == Slices - 2);
        Directory.Move(swarm.At("drawer"), swarm.GetDonation(1));
        await WaitForDonationAsync(swarm, swarm.GetDonation(1), held => held == 2);
    }

    [Fact]
    public async Task ReadOnlyDisk_IsServed_MovedOff_AndRetired()
    {
        using var volume = new TmpfsVolume(100 * MiB);
        await using var swarm = await StartAsync(donation: volume.Folder);
        await swarm[0].KillAsync();
        await swarm[1].KillAsync();
        volume.RemountReadOnly();
        await swarm[1].RestartAsync();
        await AssertRestoresAsync(swarm);
        await swarm[1].AskAsync("donate", "50MB", swarm.At("other"));
        await WaitForDonationAsync(swarm, swarm.At("other"), held => held == Slices);
        await swarm[1].AskAsync("donate", "0", volume.Folder);
        await swarm[1].WaitForLogAsync("is no longer donated");
    }

    [Fact]
    public async Task RolledBackDisk_IsNoticed_EvenIfTheSnapshotIsFromTheSameRun()
    {
        await using var swarm = await StartAsync(held: 2);
        // Freeze the daemon, so that the copy is as consistent as a snapshot.
        await swarm[1].SignalAsync("STOP");
        await CopyAsync(swarm.GetDonation(1), swarm.At("snapshot"), "--sparse=auto");
        await swarm[1].SignalAsync("CONT");
        await swarm.DonateAsync(1, "50MB");
        await WaitForHeldAsync(swarm, Slices);
        await swarm[1].AskAsync("verify");
        await swarm[1].KillAsync();
        await swarm[0].KillAsync();
        Directory.Delete(swarm.GetDonation(1), recursive: true);
        Directory.Move(swarm.At("snapshot"), swarm.GetDonation(1));
        await swarm[1].RestartAsync();
        Assert.InRange(await Swarm.CountSlicesAsync(swarm[1]), 0, 2);
        await swarm[1].WaitForLogAsync("is older than the database");
        await WaitForHeldAsync(swarm, 2);
    }

    [Fact]
    public async Task Donation_CopiedWithoutSparseHoles_IsMadeSparseAndKeepsItsSlices()
    {
        await using var swarm = await StartAsync(held: 2);
        await swarm[1].KillAsync();
        await CopyAsync(swarm.GetDonation(1), swarm.At("new"), "--sparse=never");
        Directory.Delete(swarm.GetDonation(1), recursive: true);
        Directory.Move(swarm.At("new"), swarm.GetDonation(1));
        await swarm[1].RestartAsync();
        await swarm[1].WaitForLogAsync("by making files sparse again");
        await swarm[1].AskAsync("verify");
        var reply = await swarm[1].AskAsync("donations");
        Assert.InRange(reply.GetProperty("donations")[0].GetProperty("used_bytes").GetInt64(), 4 * MiB, 5 * MiB);
        Assert.Empty(reply.GetProperty("releases").EnumerateArray());
        Assert.Equal(2, await Swarm.CountSlicesAsync(swarm[1]));
    }

    [Fact]
    public async Task Files_MissingAtStartup_AreReported_AndServedWhenTheyReturn()
    {
        await using var swarm = await StartAsync();
        await swarm[0].KillAsync();
        await swarm[1].KillAsync();
        var file = Directory.GetFiles(swarm.GetDonation(1), "a.bin", SearchOption.AllDirectories).Single();
        File.Move(file, swarm.At("member"));
        await swarm[1].RestartAsync();
        await WaitForProblemAsync(swarm, "files-missing", isReported: true);
        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[1]));
        File.Move(swarm.At("member"), file);
        await WaitForHeldAsync(swarm, Slices);
        await WaitForProblemAsync(swarm, "files-missing", isReported: false);
        await AssertRestoresAsync(swarm);
    }

    private static async Task<Swarm> StartAsync(int held = Slices, string? donation = null)
    {
        var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        try
        {
            ModelFolder.Write(swarm.At("model"), "a.bin", Slices * 2 * MiB, seed: 1);
            await swarm.AddAsync(0, swarm.At("model"), Model);
            if (held < Slices) await swarm.FetchFragmentAsync(1, $"{2 * held + 1}MiB", Model, held);
            else await swarm[1].AskAsync("donate", "50MB", donation ?? swarm.GetDonation(1));
            await WaitForHeldAsync(swarm, held);
            return swarm;
        }
        catch
        {
            await swarm.DisposeAsync();
            throw;
        }
    }

    private static Task WaitForHeldAsync(Swarm swarm, int slices) =>
        swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == slices, $"{slices} slices", Model);

    private static Task WaitForDonationAsync(Swarm swarm, string path, Func<int, bool> isExpected) => swarm.UntilAsync(
        async () => (await swarm[1].AskAsync("donations")).GetProperty("donations").EnumerateArray().Any(each =>
            each.GetProperty("path").GetString() == path && isExpected(each.GetProperty("slices_held").GetInt32())),
        $"the slices in {path}", Model);

    private static Task WaitForProblemAsync(Swarm swarm, string name, bool isReported) => swarm.UntilAsync(
        async () => (await swarm.GetProblemsAsync(1)).Contains(name) == isReported, $"{name}: {isReported}", Model);

    private static async Task CopyAsync(string from, string to, string sparse) =>
        (await RunResult.RunAsync("cp", ["-a", "--reflink=never", sparse, from, to])).Succeeded();

    private static async Task AssertRestoresAsync(Swarm swarm)
    {
        var result = await swarm[1].RunAsync("restore", Model, swarm.At("restored"));
        Assert.True(result.ExitCode == 0, $"{result}\n{swarm[1].LogTail}");
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));
    }
}
