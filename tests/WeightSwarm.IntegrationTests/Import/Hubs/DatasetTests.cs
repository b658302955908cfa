using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

public sealed class DatasetTests
{
    private const string Data = "data/train.csv";

    [Fact]
    public async Task Dataset_IsPreservedBesideTheModelOfTheSameName()
    {
        await using var swarm = await Swarm.StartAsync(
            nodes: 1, copies: 1, start: new DaemonStart { Options = ["--local-origins"] });
        var node = swarm[0];
        ModelFolder.Write(swarm.At("dataset"), Data, 200_000, seed: 1);
        var dataset = new HubRepository("datasets/org/x", swarm.At("dataset"));
        var model = new HubRepository("org/x", ModelFolder.Create(swarm.At("model"), 2, shards: 1, 200_000));
        await using var hub = await HubUnderTest.StartAsync(dataset, model, model with { Name = "org/x.dataset" });
        var url = $"{hub.Url}/datasets/org/x";
        await swarm.DonateAsync(0, "100MB");
        Assert.DoesNotContain("no weights", $"{await node.AskAsync("add", url, "--dry-run")}");
        Assert.DoesNotContain("no weights", $"{await node.AskAsync("add", url)}");
        await node.AskAsync("add", "org/x", "--hub", hub.Url);
        (await node.RunAsync("add", "org/x.dataset", "--hub", hub.Url)).Failed(5, "name-taken", "datasets/org/x");

        await WaitForOriginAsync(swarm, url, "there");
        hub.Add(dataset with { Name = "datasets/new/x" });
        hub.Renamed[dataset.Name] = "datasets/new/x";
        await WaitForOriginAsync(swarm, url, "moved");

        var restored = await node.AskAsync("restore", url, swarm.At("restored"));
        Assert.Equal(dataset.Commit, restored.GetProperty("proof").GetProperty("commit").GetString());
        Assert.Equal(dataset.Read(Data), await File.ReadAllBytesAsync(swarm.At($"restored/{Data}")));
        await node.AskAsync("export", url, swarm.At("cache"), "--to", "hf-cache");
        Assert.Equal(dataset.Commit, await File.ReadAllTextAsync(swarm.At("cache/datasets--org--x/refs/main")));

        using var web = new HttpClient();
        Uri At(string path) => new($"http://127.0.0.1:{node.HttpPort}/{path}");
        Assert.Equal(dataset.Read(Data), await web.GetByteArrayAsync(At($"datasets/org/x/resolve/main/{Data}")));
        foreach (var (kind, commit) in new[] { ("models", model.Commit), ("datasets", dataset.Commit) })
        {
            var listed = Assert.Single(JsonNode.Parse(await web.GetStringAsync(At($"api/{kind}")))!.AsArray())!;
            Assert.Equal(("org/x", commit), ($"{listed["id"]}", $"{listed["sha"]}"));
            Assert.Contains(commit, await web.GetStringAsync(At($"api/{kind}/org/x")), StringComparison.Ordinal);
        }
        using var asModel = await web.GetAsync(At("api/models/org/x.dataset"));
        Assert.Equal(HttpStatusCode.NotFound, asModel.StatusCode);
    }

    [Fact]
    public async Task FolderBeyondTheLimits_IsRefusedByADryRun()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var folder = Directory.CreateDirectory(swarm.At("huge")).FullName;
        for (var part = 0; part < 40; part++)
        {
            using var sparse = File.Create($"{folder}/{part}.parquet");
            sparse.SetLength(1L << 40);
        }
        (await swarm[0].RunAsync("add", folder, "--name", "org/huge", "--licence", "MIT", "--dry-run"))
            .Failed(2, "unsuitable", "pieces");
    }

    private static Task WaitForOriginAsync(Swarm swarm, string url, string state) => swarm.UntilAsync(
        async () => (await swarm[0].RunAsync("health", url)).Json.GetProperty("models")[0].GetProperty("origin")
            is { ValueKind: JsonValueKind.Object } origin && origin.GetProperty("state").GetString() == state,
        $"the dataset's origin to be {state}");
}
