using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Storage;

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
    public async Task RepluggedDisk_IsServedAgain_ExceptReplacedFiles()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        await using var disk = await UsbDisk.CreateAsync(32 * ModelFolder.MiB);
        var folder = ModelFolder.Create(disk.At("model"), seed: 1, shards: 3, ShardMiB * ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
        await WaitForSlicesHeldAsync(swarm, Slices);

        // Replug the disk, first while the daemon runs and then while it is stopped.
        await disk.UnplugAsync();
        await WaitForSlicesHeldAsync(swarm, 0);
        await disk.PlugInAsync();
        await WaitForSlicesHeldAsync(swarm, Slices);
        await swarm[0].KillAsync();
        await disk.UnplugAsync();
        await disk.PlugInAsync();
        await swarm[0].RestartAsync();
        await WaitForSlicesHeldAsync(swarm, Slices);
        await swarm[0].WaitForLogAsync("but are unchanged; still serving them");

        // Replace a file with different bytes of the same size and modification time.
        await swarm[0].KillAsync();
        var file = Path.Combine(folder, Second);
        var stamp = File.GetLastWriteTimeUtc(file);
        File.Delete(file);
        ModelFolder.Write(folder, Second, ShardMiB * ModelFolder.MiB, seed: 77);
        File.SetLastWriteTimeUtc(file, stamp);
        await disk.UnplugAsync();
        await disk.PlugInAsync();
        await swarm[0].RestartAsync();
        await WaitForSlicesHeldAsync(swarm, Slices - ShardMiB);
    }

    /// <summary>The inotify limit applies only to the daemon, which runs as root in its own user namespace.</summary>
    [NamespaceFact]
    public async Task UnwatchableFolders_ArePolled_AndLoggedOnce()
    {
        using var work = new WorkFolder();
        await using var node = await DaemonProcess.StartAsync(work.At("state"), new DaemonStart
        {
            Wrapper =
            [
                "unshare", "--user", "--map-root-user", "sh", "-c",
                "echo 1 >/proc/sys/user/max_inotify_watches && exec \"$@\"", "sh",
            ],
        });
        await node.AskAsync("network", "create", "test", "--pace", "drill", "--slice", "1MiB");
        var folder = ModelFolder.Create(work.At("model"), seed: 1, shards: 3, ShardMiB * ModelFolder.MiB);
        await node.AskAsync("add", folder, "--name", Model, "--licence", "MIT");
        var file = Path.Combine(folder, Second);
        foreach (var held in new[] { Slices - ShardMiB, Slices })
        {
            File.Move(held < Slices ? file : $"{file}.aside", held < Slices ? $"{file}.aside" : file);
            await Eventually.True(
                async () => await Swarm.CountSlicesAsync(node) == held, _timeout, () => $"{held} slices: {node.Log}");
        }
        Assert.Equal(2, node.Log.Split("Cannot watch ").Length);
    }

    private static Task WaitForSlicesHeldAsync(Swarm swarm, int slices) => swarm.UntilAsync(
        async () => await Swarm.CountSlicesAsync(swarm[0]) == slices, $"{slices} slices in place", Model);
}
