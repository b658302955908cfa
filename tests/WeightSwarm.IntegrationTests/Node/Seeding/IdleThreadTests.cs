using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Seeding;

/// <summary>The result depends on how libtorrent was compiled, so these run with the one of the packages.</summary>
public sealed class IdleThreadTests
{
    [Fact]
    public async Task AfterATransfer_EveryThreadSleeps()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm.DonateAsync(1, "20MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, ModelFolder.MiB), "org/a");
        await swarm.WaitForCopiesAsync(swarm[0], "org/a", 2);

        // libtorrent ends its idle disk threads after a minute, whether they sleep or spin.
        await Eventually.True(
            () => CountRunningThreads(swarm[1]) == 0, TimeSpan.FromSeconds(30),
            () => $"{CountRunningThreads(swarm[1])} threads are running");
    }

    private static int CountRunningThreads(DaemonProcess node) =>
        Directory.GetDirectories($"/proc/{node.Pid}/task").Count(IsRunning);

    private static bool IsRunning(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/stat").Contains(") R ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            // The thread has ended.
            return false;
        }
    }
}
