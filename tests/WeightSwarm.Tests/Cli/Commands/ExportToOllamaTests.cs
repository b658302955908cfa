using System.Text;
using System.Text.Json;
using WeightSwarm.Node.Import.Adopt;
using WeightSwarm.Tests.Node.Import.Add;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary><c>export</c> gives Ollama a model that answers as the original did, and never part of a GGUF.</summary>
public sealed class ExportToOllamaTests : IDisposable
{
    private const string Library = "registry.ollama.ai/library/tiny/1b", FromHub = "hf.co/org/Tiny-GGUF/q4_k_m";

    private readonly TempFolder _folder = new();
    private readonly LocateReply _model = new() { Model = new ModelInfo { Name = "org/m" }, Commit = "c0" };

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(Library, "tiny:1b")]
    [InlineData("registry.ollama.ai/ann/tiny/latest", "ann/tiny:latest")]
    public async Task AdoptedModel_GetsItsNameAndEveryLayerBack(string manifest, string name)
    {
        Adopt(
            manifest, "model", "projector", "adapter", "template", "system", "license", "license", "params",
            "messages");
        var result = await ExportAsync("ollama", "--files", "model.gguf");
        Assert.Contains($"'ollama run {name}'", result.Out, StringComparison.Ordinal);
        Assert.Equal(ReadLayers("original", manifest), ReadLayers("out", manifest));
        Assert.Contains("all already present", (await ExportAsync("ollama")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ModelPulledFromAHub_GetsTheLayersThatTheNodeKept()
    {
        _model.OllamaSetups.Add(Adopt(FromHub, "model", "projector", "template", "params").OllamaSetup);
        Assert.Equal(2, _model.Files.Count);
        Assert.Equal(0, (await ExportAsync("ollama")).Code);
        Assert.Equal(ReadLayers("original", FromHub), ReadLayers("out", FromHub));
    }

    [Fact]
    public async Task TagsWithTheSameContent_CanEachBeNamed_AndAreAllExported()
    {
        const string Latest = "registry.ollama.ai/library/tiny/latest";
        ToolStores.Ollama(_folder.Path("original"), Latest, ("model", "model 0"u8.ToArray()));
        var found = Adopt(Library, "model");
        Assert.All(["ollama/tiny:1b", "tiny:1B", "tiny:latest", "tiny"], name => Assert.True(found.Matches(name)));
        Assert.False(found.Matches("ollama/tiny:8b"));
        _model.OllamaSetups.Add(found.OllamaSetup);
        await ExportAsync("ollama");
        Assert.Equal(ReadLayers("out", Library), ReadLayers("out", Latest));
    }

    [Fact]
    public async Task SameTagWithAnotherTemplate_IsNotReportedAsPresent()
    {
        Adopt(Library, "model", "template");
        ToolStores.Ollama(_folder.Path("out"), Library, ("model", "model 0"u8.ToArray()), ("template", [1]));
        Assert.Equal(5, (await ExportAsync("ollama")).Code);
    }

    [Theory]
    [InlineData("registry.ollama.ai/library/other:latest")]
    [InlineData("../org/m:x")]
    [InlineData("hf.co/org/m:x';id'")]
    public async Task Source_NotMatchingTheModelName_IsIgnored(string source)
    {
        _model.Model.Source = source;
        AddFiles("m-Q4.gguf");
        Assert.Contains("run hf.co/org/m:Q4'", (await ExportAsync("ollama")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task TemplateAndParametersOfAHubRepository_BecomeLayers()
    {
        AddFiles("m-Q4.gguf", "template", "params", "config.json");
        await ExportAsync("ollama", "--files", "*.gguf");
        Assert.Equal(
            ["model: m-Q4.gguf", "template: template", "params: params"], ReadLayers("out", "hf.co/org/m/Q4"));
    }

    [Fact]
    public async Task SplitGguf_IsNeitherExportedNorSuggested()
    {
        AddFiles("m-00001-of-00002.gguf", "m-00002-of-00002.gguf");
        Assert.Equal(5, (await ExportAsync("ollama")).Code);
        AddFiles("q4.gguf", "q8.gguf");
        var result = await ExportAsync("ollama", "--files", "m-00002*");
        Assert.Equal(5, result.Code);
        Assert.Contains("--merge DIR/m-00001-of-00002.gguf", result.Error, StringComparison.Ordinal);
        Assert.Contains("--files q4.gguf", (await ExportAsync("ollama")).Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Path("out")));
    }

    [Theory]
    [InlineData("lmstudio", "out/org/m")]
    [InlineData("hf-cache", "out/models--org--m/snapshots/c0")]
    public async Task Export_OneShardSelected_ExportsAllShardsOrFails(string to, string folder)
    {
        AddFiles("m-00001-of-00002.gguf", "q8.gguf");
        Assert.Equal(7, (await ExportAsync(to, "--files", "m-00001*")).Code);
        AddFiles("m-00002-of-00002.gguf");
        Assert.Equal(0, (await ExportAsync(to, "--files", "m-00001*")).Code);
        Assert.Equal(2, Directory.GetFiles(_folder.Path(folder)).Length);
    }

    private DiscoveredModel Adopt(string manifest, params string[] kinds)
    {
        ToolStores.Ollama(
            _folder.Path("original"), manifest,
            [.. kinds.Select((kind, i) => (kind, Encoding.UTF8.GetBytes($"{kind} {i}{(i > 0 ? " é" : "")}")))]);
        var found = Assert.Single(LocalModelSearch.Run([new("Ollama", _folder.Path("original"))]).Models);
        (_model.Model.Name, _model.Model.Source) = (found.Name, found.OllamaName);
        foreach (var file in found.Files.OrderBy(file => file.Path, StringComparer.Ordinal))
            AddFile(file.Path, file.FullPath);
        return found;
    }

    private void AddFiles(params string[] paths)
    {
        foreach (var path in paths) AddFile(path, _folder.Write(path, Encoding.UTF8.GetBytes(path)));
    }

    private void AddFile(string path, string place)
    {
        var content = File.ReadAllBytes(place);
        var hash = ToolStores.Hash(content);
        _model.Files.Add(new LocatedFileInfo
        {
            Path = path,
            Bytes = (ulong)content.Length,
            Sha256 = hash,
            Blob = hash,
            Place = place,
        });
    }

    private Task<CliResult> ExportAsync(string to, params string[] more) =>
        FakeDaemon.Run(_model, ["export", _model.Model.Name, "--to", to, _folder.Path("out"), .. more]);

    /// <summary>Returns "KIND: CONTENT" for each layer of a manifest.</summary>
    private List<string> ReadLayers(string store, string manifest)
    {
        using var json = JsonDocument.Parse(File.ReadAllBytes(_folder.Path($"{store}/manifests/{manifest}")));
        return
        [
            .. json.RootElement.GetProperty("layers").EnumerateArray().Select(layer =>
                $"{layer.GetProperty("mediaType").GetString()!.Split('.')[^1]}: " + File.ReadAllText(
                    _folder.Path($"{store}/blobs/{layer.GetProperty("digest").GetString()!.Replace(':', '-')}"))),
        ];
    }
}
