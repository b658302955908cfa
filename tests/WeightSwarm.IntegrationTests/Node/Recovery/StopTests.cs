using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Recovery;

/// <summary>SIGTERM stops a daemon quickly and cleanly.</summary>
public sealed class StopTests
{
    private const string Model = "org/model";

    [Fact]
    public Task Sigterm_StopsBusyDaemonCleanly() => AssertStopsAsync(TimeSpan.FromSeconds(25));

    [Collection(SerialTests.Name), Trait("runs", SerialTests.Name)]
    public sealed class Timed
    {
        [Fact]
        [Trait("takes", "long")]
        public Task Sigterm_StopsBusyDaemonQuickly() => AssertStopsAsync(TimeSpan.FromSeconds(5));
    }

    private static async Task AssertStopsAsync(TimeSpan within)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 3, slice: "4MiB");
        var folder = ModelFolder.Create(swarm.At("big"), seed: 3, shards: 4, 24 * ModelFolder.MiB);
        await swarm.DonateAsync(1, "200MB");
        await swarm.DonateAsync(2, "200MB");
        await swarm.AddAsync(0, folder, Model);
        await swarm.UntilAsync(async () => (await swarm[1].RunAsync("show", Model)).ExitCode == 0, "the entry");
        // Stop a daemon that is fetching (or just finished), one that is restoring, and the one that serves them.
        await swarm[1].TerminateAsync(within);
        var restoring = swarm[2].RunAsync("restore", Model, swarm.At("restored"));
        await swarm.CatchAsync(
            () => Task.FromResult(Directory.Exists(swarm.At("restored")) || restoring.IsCompleted),
                "the restore to start");
        await swarm[2].TerminateAsync(within);
        await restoring;
        await swarm[0].TerminateAsync(within);
        await swarm[0].RestartAsync();
        Assert.True(await Swarm.CountSlicesAsync(swarm[0]) > 0, swarm[0].LogTail);
    }
}
