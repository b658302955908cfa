using System.Text.Json;
using WeightSwarm.IntegrationTests.Export.RealClients;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Models from a hub pass through other programs' folders, in both directions.</summary>
public sealed class AdoptAndExportTests
{
    [Fact]
    public async Task Adopt_WithoutModelCard_GetsTheLicenceFromTheHub_AndSkipsGatedModels()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var open = Cache("open", 1) with { Licence = "mit" };
        await using var hub = await HubUnderTest.StartAsync(open, Cache("gated", 2) with { IsGated = true });
        ToolStores.Write(swarm.At("open", "README.md"), [1]);
        hub.Add(new HubRepository(open.Name, open.Folder));
        var variables = new Dictionary<string, string>
        {
            ["HF_HUB_CACHE"] = swarm.At("hub"),
            ["HF_ENDPOINT"] = hub.Url,
        };

        await AskAsync(swarm, variables, "adopt", "--scan");
        Assert.Empty(hub.Log);
        var adopted = await AskAsync(swarm, variables, "adopt", "--yes");

        var model = Assert.Single(adopted.GetProperty("models").EnumerateArray()).GetProperty("model");
        Assert.Equal("org/open MIT", $"{model.GetProperty("name")} {model.GetProperty("licence")}");
        Assert.Equal("is gated on Hugging Face", adopted.GetProperty("skipped")[0].GetProperty("reason").GetString());

        HubRepository Cache(string name, int seed)
        {
            var weights = new byte[20_000];
            new Random(seed).NextBytes(weights);
            ToolStores.Write(swarm.At(name, "model.bin"), weights);
            var repository = new HubRepository($"org/{name}", swarm.At(name));
            ToolStores.Hub(swarm.At("hub"), repository.Name, repository.Commit, [("model.bin", weights)]);
            return repository;
        }
    }

    [Fact]
    public async Task ModelsFromOllamaAndModelScope_KeepTheirNames()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var template = "<u>{{ .Prompt }}"u8.ToArray();
        ToolStores.Ollama(
            swarm.At(".ollama/models"), "hf.co/org/m/latest", ("model", TinyLlama.Create(1)), ("template", template));
        ToolStores.Write(swarm.At(".cache/modelscope/hub/models/acme/m2___5/m.gguf"), TinyLlama.Create(2));
        var variables = new Dictionary<string, string> { ["HOME"] = swarm.At() };

        var adopted = await AskAsync(swarm, variables, "adopt", "org/m", "acme/m2.5", "--licence", "MIT");
        await AskAsync(swarm, variables, "export", "org/m", "--to", "ollama", swarm.At("out"));

        Assert.Equal(
            ["acme/m2.5", "org/m"],
            adopted.GetProperty("models").EnumerateArray()
                .Select(m => $"{m.GetProperty("model").GetProperty("name")}"));
        Assert.Equal(template, await File.ReadAllBytesAsync(ToolStores.OllamaBlob(swarm.At("out"), template)));
        Assert.Contains(
            ToolStores.Hash(template), await File.ReadAllTextAsync(swarm.At("out/manifests/hf.co/org/m/latest")),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Export_ChoosesTheSelectionThatHasTheFiles()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        ToolStores.Write(swarm.At("hub", "m-Q4_K_M.gguf"), TinyLlama.Create(4));
        ToolStores.Write(swarm.At("hub", "m-Q8_0.gguf"), TinyLlama.Create(8));
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/m", swarm.At("hub")));
        await swarm.DonateAsync(0, "100MB");
        foreach (var glob in new[] { "*Q4*", "*Q8*" })
            await swarm[0].AskAsync("add", "org/m", "--hub", hub.Url, "--files", glob);

        var byFile = await swarm[0].AskAsync("export", "org/m", "--to", "ollama", swarm.At("out"), "--files", "*Q4*");
        var byTag = await swarm[0].AskAsync("export", "org/m:Q8_0", "--to", "ollama", swarm.At("out"));

        Assert.Equal("hf.co/org/m:Q4_K_M", byFile.GetProperty("name").GetString());
        Assert.Equal("hf.co/org/m:Q8_0", byTag.GetProperty("name").GetString());

        await swarm[0].AskAsync("export", "Org/M@HEAD", "--to", "hf-cache", swarm.At("cache"), "--files", "*.gguf");
        var commit = await File.ReadAllTextAsync(swarm.At("cache/models--Org--M/refs/HEAD"));
        Assert.Equal(2, Directory.GetFiles(swarm.At($"cache/models--Org--M/snapshots/{commit}")).Length);
    }

    [Fact]
    public async Task OllamaModels_KeepTheirOwnTemplatesAndAllTags()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var (weights, template) = (TinyLlama.Create(1), "<u>{{ .Prompt }}"u8.ToArray());
        ToolStores.Write(swarm.At("folder", "m-Q4.gguf"), weights);
        await swarm.AddAsync(0, swarm.At("folder"), "org/m");
        var variables = new Dictionary<string, string> { ["OLLAMA_MODELS"] = swarm.At("in") };
        Pull("hf.co/org/m/Q4", ("model", weights), ("template", template));
        Pull("registry.ollama.ai/user/persona/latest", ("model", weights), ("system", [1]));
        Pull("registry.ollama.ai/library/tiny/1b", ("model", TinyLlama.Create(2)));
        Pull("registry.ollama.ai/library/tiny/1b-q4", ("model", TinyLlama.Create(2)));

        // The first model is already shared.
        await AskAsync(swarm, variables, "adopt", "org/m", "persona", "ollama/tiny:1b-q4", "--licence", "MIT");

        var exported = await swarm[0].AskAsync("export", "org/m", "--to", "ollama", swarm.At("out"));
        Assert.Equal("hf.co/org/m:Q4", exported.GetProperty("name").GetString());
        Assert.True(File.Exists(ToolStores.OllamaBlob(swarm.At("out"), template)));
        Assert.False(File.Exists(ToolStores.OllamaBlob(swarm.At("out"), [1])));
        await swarm[0].AskAsync("export", "ollama/tiny:1b-q4", "--to", "ollama", swarm.At("out"));
        Assert.Equal(2, Directory.GetFiles(swarm.At("out/manifests/registry.ollama.ai/library/tiny")).Length);
        using var client = new HttpClient();
        var url = new Uri($"http://127.0.0.1:{swarm[0].HttpPort}/v2/ollama/tiny/manifests/1b-q4");
        Assert.Contains(
            ToolStores.Hash(TinyLlama.Create(2)), await client.GetStringAsync(url), StringComparison.Ordinal);

        void Pull(string name, params (string Kind, byte[] Content)[] layers) =>
            ToolStores.Ollama(swarm.At("in"), name, layers);
    }

    private static async Task<JsonElement> AskAsync(
        Swarm swarm, Dictionary<string, string> variables, params string[] command) =>
        (await CommandLineUnderTest.RunAsync(
            ["--state", swarm[0].State, "--json", .. command], variables.GetValueOrDefault)).Succeeded().Json;
}
