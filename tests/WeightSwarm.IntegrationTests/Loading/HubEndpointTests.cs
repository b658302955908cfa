using System.Globalization;
using System.Text.Json;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.IntegrationTests.Daemon.Support;

namespace WeightSwarm.IntegrationTests.Loading;

/// <summary>Tools load models from a node as they would from Hugging Face, after the hub is gone.</summary>
public sealed class HubEndpointTests(HubIsGoneFixture models) : IClassFixture<HubIsGoneFixture>
{
    [Fact]
    public async Task Client_OfTheHub_LoadsTheModel_FromANodeThatHeldNothingOfIt()
    {
        var url = $"http://127.0.0.1:{models.Other.HttpPort}";

        var found = (await HubClient.RunAsync(
            "client", "load.mjs", url, HubIsGoneFixture.Model, models.Swarm.At("cache"))).Succeeded().Json;

        Assert.Equal(models.Repository.Commit, Path.GetFileName(Text(found, "snapshot")));
        ModelFolder.AssertSame(models.Repository.Folder, Text(found, "snapshot"));
        Assert.Equal(models.Repository.Paths, found.GetProperty("listed").EnumerateArray().Select(p => p.GetString()!));
        var weights = models.Repository.Read(HubIsGoneFixture.Weights);
        Assert.Equal(Convert.ToHexStringLower(weights[..8]), Text(found, "start"));
        Assert.Equal(weights.Length, found.GetProperty("bytes").GetInt32());
        Assert.True(found.GetProperty("exists").GetBoolean());
        Assert.False(found.GetProperty("missing").GetBoolean());
        Assert.Equal(JsonValueKind.Null, found.GetProperty("absent").ValueKind);
        Assert.Equal(HubIsGoneFixture.Model, Text(found, "name"));
        Assert.Equal(1, found.GetProperty("paths").GetArrayLength());
    }

    [Theory]
    [InlineData("python")]
    [InlineData("llama.cpp")]
    [InlineData("others")]
    public async Task Program_IsAnswered_AsByTheHub(string program)
    {
        using var client = new HttpClient();
        client.BaseAddress = new Uri($"http://127.0.0.1:{models.Other.HttpPort}");
        var weights = Path.Combine(models.Repository.Folder, HubIsGoneFixture.Weights);
        var size = new FileInfo(weights).Length;
        var words = new Dictionary<string, string>
        {
            ["{id}"] = HubIsGoneFixture.Model,
            ["{commit}"] = models.Repository.Commit,
            ["{sha256}"] = ModelFolder.HashOf(weights),
            ["{git}"] = GitObject.ComputeId("blob", models.Repository.Read("config.json")),
            ["{size}"] = size.ToString(CultureInfo.InvariantCulture),
            ["{last}"] = (size - 1).ToString(CultureInfo.InvariantCulture),
        };
        foreach (var step in Requests.Of(program))
            await step.RunAsync(client, text => words.Aggregate(
                text, (filled, word) => filled.Replace(word.Key, word.Value, StringComparison.Ordinal)));
    }

    private static string Text(JsonElement element, string name) => element.GetProperty(name).GetString()!;
}
