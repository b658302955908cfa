using System.Net.Http.Headers;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>Transformers.js runs a model from a node that holds only half of it, after the hub is gone.</summary>
public sealed class TransformersTests
{
    private const string Model = "acme/tiny-bert", Weights = "onnx/model.onnx";

    [Fact]
    [Trait("takes", "long")]
    public async Task Transformers_RunsModel_FromNodeHoldingHalfOfIt()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        var folder = swarm.At("hub");
        (await HubClient.RunAsync("transformers", "make.mjs", folder, "30000")).Succeeded();
        await swarm.DonateAsync(0, "100MB");
        await using (var hub = await HubUnderTest.StartAsync(new HubRepository(Model, folder)))
            await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        await swarm.DonateAsync(1, "100MB");
        var url = $"http://127.0.0.1:{swarm[1].HttpPort}";
        var weights = new FileInfo(Path.Combine(folder, Weights));
        await LoadHalfAsync(new Uri($"{url}/{Model}/resolve/main/{Weights}"), weights);
        await swarm.UntilAsync(
            async () => await Swarm.CountCachedSlicesAsync(swarm[1]) > 1, "half of the model", Model);
        Assert.InRange(await Swarm.CountCachedSlicesAsync(swarm[1]), 2, await Swarm.CountSlicesAsync(swarm[0]) - 2);

        var found = (await HubClient.RunAsync("transformers", "run.mjs", url, Model, swarm.At("cache")))
            .Succeeded().Json;

        Assert.Equal([1, 3, 32], found.GetProperty("dims").EnumerateArray().Select(dim => dim.GetInt32()));
    }

    private static async Task LoadHalfAsync(Uri file, FileInfo original)
    {
        using var client = new HttpClient();
        client.DefaultRequestHeaders.Range = new RangeHeaderValue(0, original.Length / 2);
        var half = await client.GetByteArrayAsync(file);
        Assert.Equal((await File.ReadAllBytesAsync(original.FullName))[..half.Length], half);
    }
}
