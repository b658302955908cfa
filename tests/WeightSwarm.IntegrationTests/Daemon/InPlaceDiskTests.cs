using WeightSwarm.IntegrationTests.Daemon.Support;
using WeightSwarm.IntegrationTests.Donations;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Daemon;

/// <summary>
/// Files served in place from disks that are unplugged and plugged in again, or that cannot be watched.
/// </summary>
public sealed class InPlaceDiskTests
{
    private const string Model = "org/model", Second = "model-00002-of-00003.bin";
    private const int ShardMiB = 2, Slices = 3 * ShardMiB + 2;

    /// <summary>Longer than the one-minute polling interval.</summary>
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task Disk_PluggedInAgain_IsServedAgain_ButNotWhatWasReplacedMeanwhile()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        await using var disk = await UsbDisk.MakeAsync(32 * ModelFolder.MiB);
        var folder = ModelFolder.Make(disk.At("model"), seed: 1, shards: 3, ShardMiB * ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
        await HoldsAsync(swarm, Slices);

        // Replug the disk, first while the daemon runs and then while it is stopped.
        await disk.PullOutAsync();
        await HoldsAsync(swarm, 0);
        await disk.PlugInAsync();
        await HoldsAsync(swarm, Slices);
        await swarm[0].KillAsync();
        await disk.PullOutAsync();
        await disk.PlugInAsync();
        await swarm[0].StartAgainAsync();
        await HoldsAsync(swarm, Slices);
        await swarm[0].LogsAsync("but are unchanged; still serving them");

        // Replace a file with different bytes of the same size and modification time.
        await swarm[0].KillAsync();
        var file = Path.Combine(folder, Second);
        var stamp = File.GetLastWriteTimeUtc(file);
        File.Delete(file);
        ModelFolder.Write(folder, Second, ShardMiB * ModelFolder.MiB, seed: 77);
        File.SetLastWriteTimeUtc(file, stamp);
        await disk.PullOutAsync();
        await disk.PlugInAsync();
        await swarm[0].StartAgainAsync();
        await HoldsAsync(swarm, Slices - ShardMiB);
    }

    /// <summary>The inotify limit applies only to the daemon, which runs as root in its own user namespace.</summary>
    [NamespaceFact]
    public async Task Folders_ThatTheSystemDoesNotWatch_AreLookedAt_AndThatIsSaidOnce()
    {
        using var work = new WorkFolder();
        await using var node = await DaemonProcess.StartAsync(work.At("state"), new DaemonStart
        {
            Through =
            [
                "unshare", "--user", "--map-root-user", "sh", "-c",
                "echo 1 >/proc/sys/user/max_inotify_watches && exec \"$@\"", "sh",
            ],
        });
        await node.AskAsync("network", "create", "test", "--pace", "drill", "--slice", "1MiB");
        var folder = ModelFolder.Make(work.At("model"), seed: 1, shards: 3, ShardMiB * ModelFolder.MiB);
        await node.AskAsync("add", folder, "--name", Model, "--licence", "MIT");
        var file = Path.Combine(folder, Second);
        foreach (var held in new[] { Slices - ShardMiB, Slices })
        {
            File.Move(held < Slices ? file : $"{file}.aside", held < Slices ? $"{file}.aside" : file);
            await Eventually.True(
                async () => await Swarm.SlicesHeldAsync(node) == held, _timeout, () => $"{held} slices: {node.Log}");
        }
        Assert.Equal(2, node.Log.Split("Cannot watch ").Length);
    }

    private static Task HoldsAsync(Swarm swarm, int slices) => swarm.UntilAsync(
        async () => await Swarm.SlicesHeldAsync(swarm[0]) == slices, $"{slices} slices in place", Model);
}
