using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Web;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Bandwidth;

/// <summary>A node counts its traffic, and pauses at the monthly cap.</summary>
public sealed class MonthlyCapTests
{
    private const string Model = "org/model";
    private const long Cap = 4_000_000, ModelBytes = 12 * ModelFolder.MiB;

    [Fact]
    public async Task Seeder_StopsNearTheCap_EvenAfterKill_UntilItIsRaised()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm[0].AskAsync("limits", "set", "--monthly", "4MB");
        await swarm.AddAsync(0, CreateModel(swarm), Model);
        await swarm.DonateAsync(1, "50MB");

        await WaitForPauseAsync(swarm, swarm[0]);
        Assert.InRange(await GetTotalAsync(swarm[0]), Cap, Cap * 11 / 10);
        await swarm[0].KillAsync();
        await swarm[0].RestartAsync(
            new DaemonStart { GossipPort = swarm[0].GossipPort, TorrentPort = swarm[0].TorrentPort });
        var pause = await WaitForPauseAsync(swarm, swarm[0]);
        Assert.InRange(await swarm[1].GetReceivedBytesAsync(), 1, Cap * 11 / 10);

        await swarm[0].AskAsync(pause.GetProperty("remedy").GetString()!.Split('`')[1].Split(' ')[1..]);
        Assert.Empty((await swarm[0].AskAsync("status")).GetProperty("paused").EnumerateArray());
    }

    [Fact]
    public async Task Restore_RunsAtTheCap_AndIsCounted()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        await swarm.AddAsync(0, CreateModel(swarm), Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        await swarm[1].AskAsync("restore", Model, swarm.At("first"));
        Assert.InRange(await GetTotalAsync(swarm[1]), ModelBytes, ModelBytes * 11 / 10);

        await swarm[1].AskAsync("limits", "set", "--monthly", "4MB");
        await WaitForPauseAsync(swarm, swarm[1]);
        var restore = await CommandLineUnderTest.RunAsync(
            ["--state", swarm[1].State, "restore", Model, swarm.At("second")]);

        Assert.Contains("monthly traffic cap", restore.Succeeded().Error, StringComparison.Ordinal);
        Assert.InRange(await GetTotalAsync(swarm[1]), 2 * ModelBytes, 2 * ModelBytes * 11 / 10);
    }

    [Fact]
    public async Task HubDownload_WaitsAtTheConfiguredCap_UntilItIsLifted()
    {
        await using var swarm = await Swarm.StartAsync(
            nodes: 1, copies: 1, start: new DaemonStart { Options = ["--monthly", "4MB"] });
        await swarm.DonateAsync(0, "100MB");
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(Model, CreateModel(swarm)));

        var adding = swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        await WaitForPauseAsync(swarm, swarm[0]);
        Assert.InRange(await GetTotalAsync(swarm[0]), Cap, ModelBytes - 1);
        await swarm[0].AskAsync("limits", "set", "--monthly", "unlimited");
        await adding;

        Assert.InRange(await GetTotalAsync(swarm[0]), ModelBytes, 2 * ModelBytes);
        await swarm[0].AskAsync("limits", "clear");
        await WaitForPauseAsync(swarm, swarm[0]);
    }

    [Fact]
    public async Task Restore_OfOwnCopy_DoesNotUseUpTheCap()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var folder = CreateModel(swarm);
        await swarm.AddAsync(0, folder, Model);
        await swarm[0].AskAsync("limits", "set", "--monthly", "4MB");

        await swarm[0].AskAsync("restore", Model, swarm.At("restored"));

        ModelFolder.AssertSame(folder, swarm.At("restored"));
        Assert.Equal(0, await GetTotalAsync(swarm[0]));
    }

    [Fact]
    public async Task TestRestore_FromTheDashboard_RunsAtTheCap()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "100MB");
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(Model, CreateModel(swarm)));
        await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        await swarm[0].AskAsync("limits", "set", "--monthly", "4MB");
        await WaitForPauseAsync(swarm, swarm[0]);
        using var owner = new WebUser($"http://127.0.0.1:{swarm[0].HttpPort}");
        var link = new Uri((await swarm[0].AskAsync("open")).GetProperty("address").GetString()!);
        await owner.GetAsync(link.PathAndQuery);

        Assert.Equal(303, (await owner.PostAsync("/do/try-restore")).Status);

        await swarm.UntilAsync(
            async () => (await swarm[0].RunAsync("health")).Json.GetProperty("models")[0]
                .TryGetProperty("last_drill", out var result) && result.GetProperty("ok").GetBoolean(),
            "a successful test restore", Model);
    }

    private static string CreateModel(Swarm swarm) =>
        ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, (int)ModelBytes);

    private static async Task<long> GetTotalAsync(DaemonProcess node) =>
        (await node.AskAsync("status")).GetProperty("limits").GetProperty("monthly").GetProperty("bytes").GetInt64();

    private static async Task<JsonElement> WaitForPauseAsync(Swarm swarm, DaemonProcess node)
    {
        List<JsonElement> reasons = [];
        await swarm.UntilAsync(
            async () =>
            {
                reasons = [.. (await node.AskAsync("status")).GetProperty("paused").EnumerateArray()];
                return reasons.Count > 0;
            },
            "the pause", Model);
        Assert.Equal("monthly-cap", Assert.Single(reasons).GetProperty("reason").GetString());
        return reasons[0];
    }
}
