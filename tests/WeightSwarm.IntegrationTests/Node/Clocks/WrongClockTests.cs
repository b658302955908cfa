using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Clocks;

public sealed class WrongClockTests
{
    [Theory]
    [InlineData(3650, false)]
    [InlineData(365, true)]
    [InlineData(-20_000, false)]
    public async Task Founder_AfterWrongClock_RecoversAndKeepsAddedModels(int days, bool restarts)
    {
        using var calendar = new ShiftedWallClock(days);
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var (founder, peer) = (swarm[0], swarm[1]);
        var before = ModelFolder.Create(swarm.At("before"), seed: 1, shards: 1, ModelFolder.MiB);
        var during = ModelFolder.Create(swarm.At("during"), seed: 2, shards: 1, ModelFolder.MiB);
        await swarm.AddAsync(0, before, "org/before");
        await swarm.WaitForCopyCountAsync(peer, "org/before", 1);

        await founder.StopAsync();
        await founder.RestartAsync(calendar.Start);
        await swarm.UntilAsync(
            async () => (await swarm.GetProblemsAsync(0)).Contains("clock-wrong"), "the clock-wrong problem");
        await swarm.AddAsync(0, during, "org/during");
        Assert.Equal(["org/before active", "org/during active"], await founder.ListAsync("state"));

        if (restarts) await calendar.RestartOnAsync(0, founder);
        else calendar.Shift(0);
        await swarm.WaitForCopyCountAsync(peer, "org/during", 1);
        await swarm.WaitForCopyCountAsync(peer, "org/before", 1);
        await peer.AssertRestoresAsync("org/during", during);
        Assert.DoesNotContain(await swarm.GetProblemsAsync(0), name => name is "clock-wrong" or "key-shared");
    }

    [Theory]
    [InlineData(0, -14)]
    [InlineData(365, 0)]
    public async Task LastAddedRevision_IsMain_RegardlessOfClock(int firstDay, int secondDay)
    {
        using var calendar = new ShiftedWallClock(firstDay);
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, start: calendar.Start);
        var (first, second) = (new string('1', 40), new string('2', 40));
        await AddRevisionAsync(first, seed: 1);
        await calendar.RestartOnAsync(secondDay, swarm[0]);
        await AddRevisionAsync(second, seed: 2);
        Assert.Equal(second, await GetMainAsync(swarm[0]));

        await calendar.RestartOnAsync(0, swarm[0]);
        await swarm.AddNodesAsync(1);
        await swarm[0].InviteAsync(swarm[1]);
        await swarm.WaitForCopyCountAsync(swarm[1], $"org/model@{first}", 1);
        await swarm.WaitForCopyCountAsync(swarm[1], $"org/model@{second}", 1);
        Assert.Equal(second, await GetMainAsync(swarm[1]));

        Task AddRevisionAsync(string commit, int seed) => swarm.AddAsync(
            0, ModelFolder.Create(swarm.At(commit), seed, shards: 1, 1000), "org/model", "--revision", commit);
    }

    [Fact]
    public async Task FirstHealthReport_AfterOwnLeasesExpired_CountsLocalCopy()
    {
        using var calendar = new ShiftedWallClock();
        await using var swarm = new Swarm();
        await swarm.AddNodesAsync(1, calendar.Start);
        await swarm[0].AskAsync("network", "create", "default-pace");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 1000), "org/model");

        await calendar.RestartOnAsync(4, swarm[0]);

        var health = await Swarm.GetHealthAsync(swarm[0], "org/model");
        Assert.Equal(1, health.GetProperty("copies").GetProperty("counted").GetInt32());
    }

    [Fact]
    public async Task RateLimitedDownload_AfterClockIsSetBack_Finishes()
    {
        using var calendar = new ShiftedWallClock(days: 1);
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm[1].StopAsync();
        await swarm[1].RestartAsync(calendar.Start);
        calendar.Shift(0);
        var model = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        await swarm.AddAsync(0, model, "org/model");
        await swarm[1].AskAsync("limits", "set", "--down", "500kB");
        await swarm.WaitForCopyCountAsync(swarm[1], "org/model", 1);

        // Not a restore, which would start an engine of its own.
        await swarm.DonateAsync(1, "100MB");

        await swarm.WaitForCopyCountAsync(swarm[1], "org/model", 2);
    }

    private static async Task<string?> GetMainAsync(DaemonProcess node)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{node.HttpPort}") };
        using var info = JsonDocument.Parse(
            await http.GetStringAsync(new Uri("/api/models/org/model/revision/main", UriKind.Relative)));
        return info.RootElement.GetProperty("sha").GetString();
    }
}
