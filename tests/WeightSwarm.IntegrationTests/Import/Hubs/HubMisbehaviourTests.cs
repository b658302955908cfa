using WeightSwarm.Core.Common.Policies;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>One daemon downloads from a series of misbehaving hubs, each with its own model.</summary>
public sealed class HubMisbehaviourTests(LoneDonor donor) : IClassFixture<LoneDonor>
{
    [Theory]
    [InlineData("busy", 1)]
    [InlineData("error-503", 2)]
    [InlineData("hangs-up", 3)]
    [InlineData("truncates", 5)]
    [InlineData("caps", 6)]
    [InlineData("expires", 8)]
    public Task Download_FromMisbehavingHub_Succeeds(string how, int seed) =>
        AssertDownloadsAsync(donor.Swarm, how, seed);

    [Theory]
    [InlineData("silent", 4)]
    [InlineData("stalls", 7)]
    public async Task Download_ThatTimesOut_IsRetried(string how, int seed)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, start: DaemonStart.ShortTimeouts);
        await swarm.DonateAsync(0, "100MB");
        await AssertDownloadsAsync(swarm, how, seed);
    }

    [Fact]
    public async Task SlowResponse_WithLongTimeouts_IsNotRetried()
    {
        var folder = ModelFolder.Create(donor.Swarm.At("hub", "slow"), seed: 9, shards: 1, ModelFolder.MiB);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/slow", folder));
        hub.Misbehave = async request =>
        {
            var delay = TimeSpan.FromMilliseconds(2 * TimingProfile.Drill.OriginStallMs);
            if (request.Area == "info") await Eventually.Every(delay, default).FirstAsync();
            return false;
        };
        await donor.Swarm[0].AskAsync("add", "org/slow", "--hub", hub.Url);
        Assert.Equal(1, hub.CountRequests("info"));
    }

    private static async Task AssertDownloadsAsync(Swarm swarm, string how, int seed)
    {
        var model = $"org/{how}";
        var folder = ModelFolder.Create(swarm.At("hub", how), seed, shards: 2, 2 * ModelFolder.MiB);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(model, folder));
        hub.Misbehave = HubFaults.FromName(how);
        await swarm[0].AskAsync("add", model, "--hub", hub.Url);
        await swarm[0].AskAsync("restore", model, swarm.At("restored", how));
        ModelFolder.AssertSame(folder, swarm.At("restored", how));
    }
}
