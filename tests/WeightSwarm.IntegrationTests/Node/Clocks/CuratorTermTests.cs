using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Clocks;

public sealed class CuratorTermTests
{
    [Fact]
    public async Task CuratorsTermEnds_AndTheFounderTakesOver()
    {
        using var calendar = new ShiftedWallClock();
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1, start: calendar.Start);
        var (founder, curator) = (swarm[0], swarm[1]);
        await founder.AskAsync("network", "curator", "add", curator.Id, "--for", "365d");
        await curator.WaitUntilCuratorAsync();
        // The founder misses both entries, so it must catch up before it removes the key.
        await founder.StopAsync();
        await swarm.AddAsync(1, ModelFolder.Create(swarm.At("kept"), seed: 1, shards: 1, 1000), "org/kept");
        await swarm.AddAsync(1, ModelFolder.Create(swarm.At("gone"), seed: 2, shards: 1, 1000), "org/gone");
        await curator.AskAsync("withdraw", "org/gone");
        var addedAt = await curator.ListAsync("added_at");
        await swarm.AddNodesAsync(1, calendar.Start);

        await calendar.RestartOnAsync(366, curator, swarm[2]);
        Assert.True((await ListCuratorsAsync(curator))[1].GetProperty("expired").GetBoolean());
        await founder.RestartAsync();
        await curator.InviteAsync(founder);
        await swarm.UntilAsync(
            async () => (await ListCuratorsAsync(curator)).GetArrayLength() == 1
                && await curator.ListAsync("state") is ["org/gone withdrawn", "org/kept active"],
            "the founder to take over");
        Assert.Equal(addedAt, await curator.ListAsync("added_at"));
    }

    private static async Task<System.Text.Json.JsonElement> ListCuratorsAsync(DaemonProcess node) =>
        (await node.AskAsync("network", "curator", "list")).GetProperty("curators");
}
