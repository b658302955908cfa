using System.Text;
using System.Text.Json.Nodes;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>Tests the replies to huggingface_hub for a model that has no commit proof.</summary>
public sealed class ModelDescriptionTests
{
    [Fact]
    public async Task Endpoint_ReportsHashesParametersConfigTagsAndManyPaths()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var header = Encoding.ASCII.GetBytes("""{"w":{"dtype":"F16","shape":[2],"data_offsets":[0,4]}}""");
        ModelFolder.Write(swarm.At("m"), "docs/a.txt", 100, seed: 1);
        await File.WriteAllBytesAsync(
            swarm.At("m/model.safetensors"), [.. BitConverter.GetBytes(header.LongLength), .. header, 1, 2, 3, 4]);
        await File.WriteAllTextAsync(swarm.At("m/config.json"), """{"model_type":"t5","limit":Infinity}""");
        await File.WriteAllTextAsync(swarm.At("m/README.md"), "---\npipeline_tag: translation\ntags: [tiny]\n---\n");
        await swarm.AddAsync(0, swarm.At("m"), "org/m", "--revision", new string('a', 40));
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{swarm[0].HttpPort}") };
        client.DefaultRequestHeaders.UserAgent.ParseAdd("hf_hub/1.32.0");
        async Task<JsonNode> GetAsync(string url) => JsonNode.Parse(await client.GetStringAsync($"/api/models{url}"))!;

        var info = await GetAsync("/org/m");
        Assert.Equal("""{"parameters":{"F16":2},"total":2}""", info["safetensors"]!.ToJsonString());
        Assert.Equal("""{"model_type":"t5"}""", info["config"]!.ToJsonString());
        Assert.Single((await GetAsync("?filter=safetensors&filter=tiny&pipeline_tag=translation")).AsArray());
        Assert.Empty((await GetAsync("?filter=tiny&filter=gguf")).AsArray());
        Assert.All(
            (await GetAsync("/org/m/tree/main?recursive=true")).AsArray().Where(row => $"{row!["type"]}" == "file"),
            row => Assert.Equal(ModelFolder.ComputeSha256(swarm.At($"m/{row!["path"]}")), $"{row["lfs"]?["oid"]}"));

        using var form = new FormUrlEncodedContent(Enumerable.Range(0, 5000).Select(n => $"f{n}")
            .Concat(["doc", "docs", "zz", "config.json"]).Select(path => KeyValuePair.Create("paths", path)));
        using var reply = await client.PostAsync("/api/models/org/m/paths-info/main", form);
        Assert.Equal(
            ["docs", "config.json"],
            JsonNode.Parse(await reply.Content.ReadAsStringAsync())!.AsArray().Select(row => $"{row!["path"]}"));
    }
}
