using WeightSwarm.IntegrationTests.Daemon.Support;

namespace WeightSwarm.IntegrationTests.Hubs;

/// <summary>One daemon downloads from a series of misbehaving hubs, each with its own model.</summary>
public sealed class HubMisbehaviourTests(LoneDonor donor) : IClassFixture<LoneDonor>
{
    [Theory]
    [InlineData("busy", 1)]
    [InlineData("error-503", 2)]
    [InlineData("hangs-up", 3)]
    [InlineData("silent", 4)]
    [InlineData("truncates", 5)]
    [InlineData("caps", 6)]
    [InlineData("stalls", 7)]
    [InlineData("expires", 8)]
    public async Task Download_FromMisbehavingHub_Succeeds(string how, int seed)
    {
        var (swarm, model) = (donor.Swarm, $"org/{how}");
        var folder = ModelFolder.Create(swarm.At("hub", how), seed, shards: 2, 2 * ModelFolder.MiB);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(model, folder));
        hub.Misbehave = HubFaults.FromName(how);
        await swarm[0].AskAsync("add", model, "--hub", hub.Url);
        await swarm[0].AskAsync("restore", model, swarm.At("restored", how));
        ModelFolder.AssertSame(folder, swarm.At("restored", how));
    }
}
