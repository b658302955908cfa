using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>Transformers.js runs a model from a node that stores none of it, after the hub is gone.</summary>
public sealed class TransformersTests
{
    private const string Model = "acme/tiny-bert";

    [Fact]
    [Trait("takes", "long")]
    public async Task Transformers_RunsModel_FromNodeWithoutADonation()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        var folder = swarm.At("hub");
        (await HubClient.RunAsync("transformers", "make.mjs", folder, "30000")).Succeeded();
        await swarm.DonateAsync(0, "100MB");
        await using (var hub = await HubUnderTest.StartAsync(new HubRepository(Model, folder)))
            await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        var url = $"http://127.0.0.1:{swarm[1].HttpPort}";

        var found = (await HubClient.RunAsync("transformers", "run.mjs", url, Model, swarm.At("cache")))
            .Succeeded().Json;

        Assert.Equal([1, 3, 32], found.GetProperty("dims").EnumerateArray().Select(dim => dim.GetInt32()));
    }
}
