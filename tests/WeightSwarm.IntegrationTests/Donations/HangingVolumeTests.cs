using System.Globalization;
using WeightSwarm.IntegrationTests.Daemon.Support;

namespace WeightSwarm.IntegrationTests.Donations;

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
        await swarm.UntilAsync(() => Task.FromResult(HasExited(swarm[1])), "the daemon to exit");
        await disk.SetModeAsync("go");
        await swarm.UntilAsync(() => Task.FromResult(!swarm[1].IsRunning), "the kernel to release the process");
        Assert.Equal(0, swarm[1].ExitCode);
        await swarm[1].RestartAsync();
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == Slices, "the disk to be served again", Model);
    }

    private static bool HasExited(DaemonProcess node) => !node.IsRunning || File
        .ReadLines(string.Create(CultureInfo.InvariantCulture, $"/proc/{node.Pid}/status"))
        .Any(line => line.StartsWith("State:\tZ", StringComparison.Ordinal));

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

    private static Task WaitForStateAsync(Swarm swarm, string state, string reason) => swarm.UntilAsync(
        async () =>
        {
            var donation = (await swarm[1].AskAsync("donations")).GetProperty("donations")[0];
            return donation.GetProperty("state").GetString() == state
                && (donation.GetProperty("reason").GetString() ?? "").Contains(reason, StringComparison.Ordinal);
        },
        $"the donation to be {state}", Model);
}
