using System.Globalization;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>A volume that hangs or returns stale handles is marked as unavailable, with no other effect.</summary>
public sealed class HangingVolumeTests
{
    private const string Model = "org/model";
    private const int Slices = 6;

    [Theory]
    [InlineData("stale", "")]
    [InlineData("hang", "is not responding")]
    public async Task UnresponsiveDonation_IsUnavailable_UntilItResponds(string how, string reason)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await using var disk = await CreateFilledDiskAsync(swarm);
        await disk.SetModeAsync(how);
        await WaitForStateAsync(swarm, "away", reason);
        Assert.Equal(Slices, await Swarm.CountSlicesAsync(swarm[1]));
        await disk.SetModeAsync("go");
        await WaitForStateAsync(swarm, "present", "");
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        await swarm[0].KillAsync();
        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task DiskThatHangsDuringADownload_DoesNotStopTheHealthyOne()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        await swarm.DonateAsync(1, "20MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, 2 * ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        await using var disk = await UsbDisk.CreateAsync(128 * ModelFolder.MiB);
        await swarm[1].AskAsync("donate", "100MB", disk.At("donation"));
        await swarm[0].AskAsync("limits", "set", "--up", "1MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("big"), seed: 2, shards: 1, 40 * ModelFolder.MiB), "org/b");
        await swarm.CatchAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) > Slices, "the download to start");

        await disk.SetModeAsync("hang");
        await swarm[0].AskAsync("limits", "set", "--up", "unlimited");
        await swarm.CatchAsync(
            async () => (await swarm.GetProblemsAsync(1)).Contains("donation-away"), "the hang to be reported");
        await swarm[0].KillAsync();
        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));

        await disk.SetModeAsync("go");
        await swarm[0].RestartAsync();
        await swarm.WaitForCopiesAsync(swarm[1], "org/b", 2);
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task UserFolderThatHangs_IsReported_AndServedAgain()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        await using var disk = await UsbDisk.CreateAsync(64 * ModelFolder.MiB);
        await swarm.AddAsync(0, ModelFolder.Create(disk.At("far"), seed: 2, shards: 1, ModelFolder.MiB), "org/far");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, 2 * ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);

        await disk.SetModeAsync("hang");
        await swarm.CatchAsync(
            async () => (await swarm.GetProblemsAsync(0)).Contains("folder-changed"), "the hang to be reported",
            timeout: TimeSpan.FromMinutes(3));
        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
        await swarm[0].AskAsync("verify", Model);

        await disk.SetModeAsync("go");
        await swarm.CatchAsync(
            async () => !(await swarm.GetProblemsAsync(0)).Contains("folder-changed"), "the folder to return");
        await swarm[1].AskAsync("restore", "org/far", swarm.At("far"));
        ModelFolder.AssertSame(disk.At("far"), swarm.At("far"));
    }

    /// <summary>
    /// The kernel may keep the exited process until the disk responds, because its open files must be closed.
    /// </summary>
    [Fact]
    public async Task Daemon_WithHangingDisk_StillExits()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await using var disk = await CreateFilledDiskAsync(swarm);
        await disk.SetModeAsync("hang");
        await swarm[1].SignalAsync("TERM");
        await swarm.CatchAsync(() => Task.FromResult(HasExited(swarm[1])), "the daemon to exit");
        await disk.SetModeAsync("go");
        await swarm.CatchAsync(() => Task.FromResult(!swarm[1].IsRunning), "the kernel to release the process");
        Assert.Equal(0, swarm[1].ExitCode);
        await swarm[1].RestartAsync();
        await swarm.CatchAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == Slices, "the disk to be served again", Model);
    }

    private static bool HasExited(DaemonProcess node)
    {
        try
        {
            return !node.IsRunning || File
                .ReadLines(string.Create(CultureInfo.InvariantCulture, $"/proc/{node.Pid}/status"))
                .Any(line => line.StartsWith("State:\tZ", StringComparison.Ordinal));
        }
        catch (IOException)
        {
            // The process may be reaped between the check and the read.
            return !node.IsRunning;
        }
    }

    private static async Task<UsbDisk> CreateFilledDiskAsync(Swarm swarm)
    {
        var disk = await UsbDisk.CreateAsync(64 * ModelFolder.MiB);
        await swarm[1].AskAsync("donate", "40MB", disk.At("donation"));
        await swarm.AddAsync(
            0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, 2 * ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Assert.Equal(Slices, await Swarm.CountSlicesAsync(swarm[1]));
        return disk;
    }

    private static Task WaitForStateAsync(Swarm swarm, string state, string reason) => swarm.CatchAsync(
        async () =>
        {
            var donation = (await swarm[1].AskAsync("donations")).GetProperty("donations")[0];
            return donation.GetProperty("state").GetString() == state
                && (donation.GetProperty("reason").GetString() ?? "").Contains(reason, StringComparison.Ordinal);
        },
        $"the donation to be {state}", Model);
}
