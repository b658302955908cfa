using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Export.Restore;

/// <summary>Restore errors, and the output of <c>health</c> when no holder is online.</summary>
public sealed class RestoreErrorTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task Restore_WhenImpossible_FailsAndChangesNothing()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, start: DaemonStart.ShortTimeouts);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, 2 * ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
        await swarm.UntilAsync(async () => (await swarm[1].RunAsync("show", Model)).ExitCode == 0, "the entry");

        await AssertFailsOnCollisionAsync(swarm);
        await AssertFailsOnFileTargetAsync(swarm);
        await AssertFailsOnSmallVolumeAsync(swarm);
        await AssertFailsWithoutHolderAsync(swarm, folder);
    }

    private static async Task AssertFailsOnCollisionAsync(Swarm swarm)
    {
        var target = swarm.At("taken");
        var existing = ModelFolder.Write(target, "config.json", 10, seed: 9);
        var before = ModelFolder.Fingerprint(target);
        (await swarm[1].RunAsync("restore", Model, target)).Failed(5, "exists", existing, "another folder");
        Assert.Equal(before, ModelFolder.Fingerprint(target));
    }

    private static async Task AssertFailsOnFileTargetAsync(Swarm swarm)
    {
        var file = ModelFolder.Write(swarm.At("files"), "file", 10, seed: 9);
        var before = ModelFolder.ComputeSha256(file);
        (await swarm[1].RunAsync("restore", Model, file)).Failed(2, "not-a-folder", file);
        var below = Path.Combine(file, "below");
        (await swarm[1].RunAsync("restore", Model, below)).Failed(5, "exists", file, "another folder");
        Assert.Equal(before, ModelFolder.ComputeSha256(file));
    }

    private static async Task AssertFailsOnSmallVolumeAsync(Swarm swarm)
    {
        using var volume = new TmpfsVolume(2 * ModelFolder.MiB);
        (await swarm[1].RunAsync("restore", Model, volume.At("out"))).Failed(8, "no-space", "4.2 MB", volume.Folder);
        Assert.Empty(Directory.EnumerateFileSystemEntries(volume.Folder));
    }

    private static async Task AssertFailsWithoutHolderAsync(Swarm swarm, string folder)
    {
        await swarm[0].KillAsync();
        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("status")).GetProperty("nodes_online").GetInt32() == 1,
            "the holder to go offline");
        var health = await swarm[1].RunAsync("health", Model);
        Assert.Equal(10, health.ExitCode);
        var summary = health.Json.GetProperty("summary");
        Assert.Equal(0, summary.GetProperty("safe").GetInt32() + summary.GetProperty("thin").GetInt32());
        var result = await swarm[1].RunAsync("restore", Model, swarm.At("restored"));
        result.Failed(7, "incomplete", Model, "is online", "weightswarm why", "run the same command again");

        // The same command resumes once the holder is back.
        await swarm[0].RestartAsync();
        await swarm.WaitForPeersAsync(swarm[1], 2);
        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
    }
}
