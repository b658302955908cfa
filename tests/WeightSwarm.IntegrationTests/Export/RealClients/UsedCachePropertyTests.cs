using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.RealClients;

/// <summary>
/// The real <c>hf</c> goes on using a cache that is a model's only copy, while the lab edits the card. The model must
/// never have two entries, and must not be lost while its weights exist.
/// </summary>
[Trait("takes", "long")]
public sealed class UsedCachePropertyTests(ITestOutputHelper output)
{
    private const string Model = "org/m", Card = "README.md", Config = "config.json";
    private const int Seeds = 4, Steps = 20;

    private enum Step
    {
        EditCard,
        Download,
        DownloadWeights,
        DownloadConfig,
        EditConfig,
        ReplaceConfig,
        Prune,
        Remove,
        Adopt,
        Restart,
    }

    [RealClientFact]
    public async Task RandomUse_NeitherLosesNorRepeatsTheModel()
    {
        var first = int.Parse(TestScope.RunSeed, System.Globalization.CultureInfo.InvariantCulture) * Seeds;
        foreach (var seed in Enumerable.Range(first, Seeds)) await RunAsync(seed);
    }

    private async Task RunAsync(int seed)
    {
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, slice: "2MiB");
        var original = CreateCommit(swarm, parent: null);
        var head = original;
        await using var hub = await HubUnderTest.StartAsync(original);
        hub.Misbehave = request => AddFileHeaders(request, original.Commit);
        var home = new ClientHome(swarm.At("home"));
        (home.Variables["HF_ENDPOINT"], home.Variables["HF_HUB_DISABLE_XET"]) = (hub.Url, "1");
        var repository = Path.Combine(home.Folder, ".cache/huggingface/hub/models--org--m");
        var blobs = original.Paths.Where(original.IsLarge)
            .Select(path => Path.Combine(repository, "blobs", ToolStores.Hash(original.Read(path)))).ToList();
        // Loading a model with a library downloads no card.
        var snapshot = await DownloadAsync(seed % 2 == 0 ? [] : ["--exclude", Card]);
        var first = (await home.AskAsync(swarm[0], "adopt", Model)).GetProperty("models")[0].GetProperty("model");
        var files = ModelFolder.Fingerprint(snapshot);

        for (var count = 0; count < Steps; count++)
        {
            var step = random.GetItems(Enum.GetValues<Step>(), 1)[0];
            var (hadWeights, logged) = (HasWeights(), swarm[0].Log);
            output.WriteLine($"{step}");
            await ApplyAsync(step);

            var models = (await swarm[0].AskAsync("ls")).GetProperty("models").EnumerateArray();
            Assert.Single(models.Select(model => model.GetProperty("info_hash_v2").GetString()).Distinct());
            if (!HasWeights())
            {
                await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[0]) == 0, "a withdrawal");
                continue;
            }
            // Checking the files spares the wait for the next poll, since a deleted folder cannot be watched.
            await swarm[0].RunAsync("verify");
            await swarm.WaitForCopiesAsync(swarm[0], Model, 1);
            await swarm[0].AskAsync("restore", $"{Model}@{first.GetProperty("revision")}", swarm.At($"got{count}"));
            Assert.Subset(ModelFolder.Fingerprint(swarm.At($"got{count}")).ToHashSet(), files.ToHashSet());
            if (hadWeights) Assert.Equal(CountWithdrawals(logged), CountWithdrawals(swarm[0].Log));
        }

        bool HasWeights() => blobs.TrueForAll(File.Exists);

        Task<string> DownloadAsync(params string[] options) =>
            home.RunAsync(["hf", "download", Model, "--quiet", .. options]);

        async Task ApplyAsync(Step step)
        {
            var config = Path.Combine(snapshot, Config);
            switch (step)
            {
                case Step.EditCard: hub.Add(head = CreateCommit(swarm, head)); break;
                case Step.Download: snapshot = await DownloadAsync(); break;
                case Step.DownloadWeights: snapshot = await DownloadAsync("--exclude", Card); break;
                case Step.DownloadConfig: snapshot = await DownloadAsync("--include", Config); break;
                case Step.EditConfig when File.Exists(config): await File.AppendAllTextAsync(config, " "); break;
                case Step.ReplaceConfig when File.Exists(config):
                    await home.RunAsync("sed", "--in-place", "s/$/ /", config);
                    break;
                case Step.Prune when Directory.Exists(repository):
                    await home.RunAsync("hf", "cache", "prune", "--yes");
                    break;
                case Step.Remove when Directory.Exists(repository):
                    await home.RunAsync("hf", "cache", "rm", $"model/{Model}", "--yes");
                    break;
                // It fails for a snapshot without weights, even if it shares another.
                case Step.Adopt:
                    var adopted = await CommandLineUnderTest.RunAsync(
                        ["--state", swarm[0].State, "adopt", Model], home.Variables.GetValueOrDefault);
                    output.WriteLine(adopted.Output + adopted.Error);
                    break;
                case Step.Restart:
                    await swarm[0].KillAsync();
                    await swarm[0].RestartAsync();
                    break;
            }
        }
    }

    /// <summary>Adds the headers that the client needs. A link without a commit is one of the first commit.</summary>
    private static Task<bool> AddFileHeaders(HubRequest request, string firstCommit)
    {
        if (request.Area != "signed") return RealClientTests.AddFileHeaders(request);
        request.Response.Headers["X-Repo-Commit"] = request.Context.Request.Query["commit"].FirstOrDefault(firstCommit);
        request.Response.Headers.ETag = $"\"{GitObject.ComputeId("blob", request.Content)}\"";
        return Task.FromResult(false);
    }

    private static int CountWithdrawals(string log) => log.AsSpan().Count("no longer fully served");

    private static HubRepository CreateCommit(Swarm swarm, HubRepository? parent)
    {
        var edition = parent?.GetHistory().Count() ?? 0;
        var folder = swarm.At($"commit{edition}");
        for (var shard = 1; shard <= 2; shard++)
            ModelFolder.Write(folder, $"model-0000{shard}-of-00002.bin", 2_500_000, seed: shard);
        File.WriteAllText(Path.Combine(folder, Config), """{"model_type": "llama"}""");
        File.WriteAllText(Path.Combine(folder, Card), $"---\nlicense: apache-2.0\n---\nEdition {edition}\n");
        return new HubRepository(Model, folder, parent);
    }
}
