using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Membership;

/// <summary>Two daemons use the same key because a machine was cloned or a state folder was copied.</summary>
public sealed class CloneTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task CopiedStateFolder_IsDetectedByBoth_AndNeitherFetchesUntilOneStops()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 3);
        await swarm.DonateAsync(1, "100MB");
        await swarm[2].TerminateAsync(TimeSpan.FromSeconds(30));
        CopyFolder(swarm[2].State, swarm.At("copy"));
        await swarm[2].RestartAsync();
        await using var copy = await DaemonProcess.StartAsync(swarm.At("copy"));
        Assert.Equal(swarm[2].Id, copy.Id);
        await swarm.UntilAsync(
            async () => await ReportsCloneAsync(swarm[2]) && await ReportsCloneAsync(copy),
            "both daemons to detect the clone");

        // The target is three copies and the node has free space, but it takes nothing while it has a clone.
        await swarm.DonateAsync(2, "100MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 5, shards: 1, ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[2]));
        Assert.Equal(0, await Swarm.CountSlicesAsync(copy));

        await copy.KillAsync();
        await swarm.WaitForCopiesAsync(swarm[0], Model, 3);
        Assert.False(await ReportsCloneAsync(swarm[2]));
    }

    private static async Task<bool> ReportsCloneAsync(DaemonProcess node) =>
        (await node.AskAsync("status")).GetProperty("warnings").EnumerateArray()
            .Any(w => w.GetString()!.Contains(
                "Another node is running with this node's key", StringComparison.Ordinal));

    private static void CopyFolder(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var path in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(to, Path.GetRelativePath(from, path));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(path, copy);
        }
    }
}
