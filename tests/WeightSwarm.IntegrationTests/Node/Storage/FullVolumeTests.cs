using System.Globalization;
using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Storage;

/// <summary>A donation's volume fills up: the daemon warns, keeps running and loses no data.</summary>
public sealed class FullVolumeTests
{
    private const string Old = "org/old", New = "org/new";

    [Fact]
    public async Task FullVolume_LosesNothing_AndResumesWhenSpaceIsFreed()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        using var volume = new TmpfsVolume(64 * ModelFolder.MiB);
        await swarm[1].AskAsync("donate", "50MB", volume.At("donation"));
        var first = ModelFolder.Create(swarm.At("first"), seed: 1, shards: 2, ModelFolder.MiB);
        await swarm.AddAsync(0, first, Old);
        await swarm.WaitForCopiesAsync(swarm[0], Old, 2);
        var held = await Swarm.CountSlicesAsync(swarm[1]);

        // Running out of inodes also gives ENOSPC, but cannot be predicted from the free bytes.
        var entries = Directory.EnumerateFileSystemEntries(volume.Folder, "*", SearchOption.AllDirectories).Count();
        Remount(volume, inodes: entries + 6);
        var second = swarm.At("second");
        for (var n = 0; n < 20; n++) ModelFolder.Write(second, $"part-{n}.bin", 300_000, seed: n);
        await swarm.AddAsync(0, second, New);
        await swarm.UntilAsync(() => HasSpaceWarningAsync(swarm[1]), "a warning", New);
        Assert.True(await Swarm.CountSlicesAsync(swarm[1]) >= held, swarm[1].LogTail);

        // With the other holder stopped, the full node must still serve its slices.
        await swarm[0].SignalAsync("STOP");
        await swarm[2].AskAsync("restore", Old, swarm.At("restored"));
        ModelFolder.AssertSame(first, swarm.At("restored"));
        await swarm[0].SignalAsync("CONT");

        Remount(volume, inodes: 10_000);
        await swarm.WaitForCopiesAsync(swarm[0], New, 2);
        Assert.True(swarm[1].IsRunning, swarm[1].LogTail);
    }

    [Fact]
    public async Task VolumeFilledByOwner_ReleasesOnlyEnoughReplicatedSlices()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        using var volume = new TmpfsVolume(64 * ModelFolder.MiB);
        await swarm[1].AskAsync("donate", "50MB", volume.At("donation"));
        await swarm.AddAsync(
            0, ModelFolder.Create(swarm.At("model"), seed: 3, shards: 2, 4 * ModelFolder.MiB), Old);
        await swarm.WaitForCopiesAsync(swarm[0], Old, 2);
        var held = await Swarm.CountSlicesAsync(swarm[1]);

        var (drive, reserve) = (new DriveInfo(volume.Folder), 64 * ModelFolder.MiB / 50);
        ModelFolder.Write(volume.Folder, "owners.bin", (int)drive.AvailableFreeSpace - 200_000, seed: 4);
        await swarm.DonateAsync(2, "50MB");
        await swarm.UntilAsync(
            () => Task.FromResult(drive.AvailableFreeSpace >= reserve), "the reserve to be free again", Old);
        await swarm.WaitForCopiesAsync(swarm[0], Old, 2);
        Assert.InRange(await Swarm.CountSlicesAsync(swarm[1]), 1, held - 1);
    }

    private static async Task<bool> HasSpaceWarningAsync(DaemonProcess node) => (await node.AskAsync("status"))
        .GetProperty("warnings").EnumerateArray()
        .Any(w => w.GetString()!.Contains("space", StringComparison.OrdinalIgnoreCase));

    private static void Remount(TmpfsVolume volume, int inodes)
    {
        var options = string.Create(CultureInfo.InvariantCulture, $"remount,nr_inodes={inodes}");
        RunResult.RunAsync("mount", ["-o", options, volume.Folder]).GetAwaiter().GetResult().Succeeded();
    }
}
