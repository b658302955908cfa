using System.Globalization;
using System.Text.Json;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>Tools load models from a node as they would from Hugging Face, after the hub is gone.</summary>
public sealed class HubApiEndpointTests(HubOfflineFixture models) : IClassFixture<HubOfflineFixture>
{
    [Fact]
    public async Task HubClient_LoadsModel_FromNodeThatDidNotHoldIt()
    {
        var url = $"http://127.0.0.1:{models.Other.HttpPort}";

        var found = (await HubClient.RunAsync(
            "client", "load.mjs", url, HubOfflineFixture.Model, models.Swarm.At("cache"))).Succeeded().Json;

        Assert.Equal(models.Repository.Commit, Path.GetFileName(GetText(found, "snapshot")));
        ModelFolder.AssertSame(models.Repository.Folder, GetText(found, "snapshot"));
        Assert.Equal(models.Repository.Paths, found.GetProperty("listed").EnumerateArray().Select(p => p.GetString()!));
        var weights = models.Repository.Read(HubOfflineFixture.Weights);
        Assert.Equal(Convert.ToHexStringLower(weights[..8]), GetText(found, "start"));
        Assert.Equal(weights.Length, found.GetProperty("bytes").GetInt32());
        Assert.True(found.GetProperty("exists").GetBoolean());
        Assert.False(found.GetProperty("missing").GetBoolean());
        Assert.Equal(JsonValueKind.Null, found.GetProperty("absent").ValueKind);
        Assert.Equal(HubOfflineFixture.Model, GetText(found, "name"));
        Assert.Equal(1, found.GetProperty("paths").GetArrayLength());
    }

    [Theory]
    [InlineData("python")]
    [InlineData("llama.cpp")]
    [InlineData("others")]
    public async Task ClientRequests_GetTheSameResponsesAsFromTheHub(string program)
    {
        using var client = new HttpClient();
        client.BaseAddress = new Uri($"http://127.0.0.1:{models.Other.HttpPort}");
        var weights = Path.Combine(models.Repository.Folder, HubOfflineFixture.Weights);
        var size = new FileInfo(weights).Length;
        var placeholders = new Dictionary<string, string>
        {
            ["{id}"] = HubOfflineFixture.Model,
            ["{commit}"] = models.Repository.Commit,
            ["{sha256}"] = ModelFolder.ComputeSha256(weights),
            ["{git}"] = GitObject.ComputeId("blob", models.Repository.Read("config.json")),
            ["{size}"] = size.ToString(CultureInfo.InvariantCulture),
            ["{last}"] = (size - 1).ToString(CultureInfo.InvariantCulture),
        };
        foreach (var step in ClientRequests.GetSteps(program))
            await step.RunAsync(client, text => placeholders.Aggregate(
                text, (filled, placeholder) =>
                    filled.Replace(placeholder.Key, placeholder.Value, StringComparison.Ordinal)));
    }

    private static string GetText(JsonElement element, string name) => element.GetProperty(name).GetString()!;
}
