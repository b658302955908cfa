using WeightSwarm.IntegrationTests.Daemon.Support;

namespace WeightSwarm.IntegrationTests.Years;

public sealed class WrongClockTests
{
    [Theory]
    [InlineData(3650, false)]
    [InlineData(365, true)]
    [InlineData(-20_000, false)]
    public async Task Founder_ThatRanWithAWrongClock_Recovers_WithWhatItAddedMeanwhile(int days, bool restarts)
    {
        using var calendar = new Calendar(days);
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var (founder, peer) = (swarm[0], swarm[1]);
        var before = ModelFolder.Make(swarm.At("before"), seed: 1, shards: 1, ModelFolder.MiB);
        var during = ModelFolder.Make(swarm.At("during"), seed: 2, shards: 1, ModelFolder.MiB);
        await swarm.AddAsync(0, before, "org/before");
        await swarm.CountsAsync(peer, "org/before", 1);

        await founder.StopAsync();
        await founder.StartAgainAsync(calendar.Start);
        await swarm.UntilAsync(async () => (await swarm.TroublesAsync(0)).Contains("clock-wrong"), "the diagnosis");
        await swarm.AddAsync(0, during, "org/during");
        Assert.Equal(["org/before active", "org/during active"], await founder.ListAsync("state"));

        if (restarts) await calendar.RestartOnAsync(0, founder);
        else calendar.Shift(0);
        await swarm.CountsAsync(peer, "org/during", 1);
        await swarm.CountsAsync(peer, "org/before", 1);
        await peer.AssertRestoresAsync("org/during", during);
        Assert.DoesNotContain(await swarm.TroublesAsync(0), name => name is "clock-wrong" or "key-shared");
    }
}
