using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Tests.Import.Add;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary><c>export</c> gives Ollama a model that answers as the original did, and never part of a GGUF.</summary>
public sealed class ExportToOllamaTests : IDisposable
{
    private const string Library = "registry.ollama.ai/library/tiny/1b", FromHub = "hf.co/org/Tiny-GGUF/q4_k_m";
    private const string LibraryV2 = "manifests-v2/ollama.com/library/tiny/1b";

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
            "messages", "draft", "embed", "draft");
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
    public async Task SecondExport_UpdatesTheTemplateAndParameters()
    {
        AddFiles("m-Q4.gguf", "template", "params");
        await ExportAsync("ollama");
        _model.Files.Clear();
        AddFiles("m-Q4.gguf");
        AddFile("template", _folder.Write("fixed", "fixed"u8.ToArray()));

        Assert.Contains("differed in: template, params", (await ExportAsync("ollama")).Out, StringComparison.Ordinal);
        Assert.Equal(["model: m-Q4.gguf", "template: fixed"], ReadLayers("out", "hf.co/org/m/Q4"));
    }

    [Fact]
    public async Task UsersOwnTemplate_IsKept_AndReported()
    {
        AddFiles("m-Q4.gguf", "template");
        ToolStores.Ollama(
            _folder.Path("out"), "hf.co/org/m/Q4", ("model", "m-Q4.gguf"u8.ToArray()), ("template", "own"u8.ToArray()));

        Assert.Contains("differs in: template", (await ExportAsync("ollama")).Out, StringComparison.Ordinal);
        Assert.Contains("template: own", ReadLayers("out", "hf.co/org/m/Q4"));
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
        Assert.Contains("--files /q4.gguf", (await ExportAsync("ollama")).Error, StringComparison.Ordinal);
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

    [Fact]
    public async Task TensorModel_GetsEveryLayerNameBack()
    {
        string[] names = ["config.json", "a/w", "a/W", "chat.jinja", "LICENSE.md"];
        ToolStores.Ollama(
            _folder.Path("original"), Library, ("json", [1]), ("tensor", [2]), ("tensor", [3]), ("json", [4]),
            ("license", [5]));
        var manifest = ReadManifest("original");
        foreach (var (layer, name) in manifest["layers"]!.AsArray().Zip(names)) layer!["name"] = name;
        manifest["config"] = JsonNode.Parse($$"""{"mediaType":"c","size":1,"digest":"{{WriteBlob("c")}}"}""");
        File.WriteAllText(_folder.Path($"original/manifests/{Library}"), manifest.ToJsonString());
        Discover();
        _model.OllamaLayers.Add(new OllamaLayer { Path = "a/w", Kind = "tensor", Name = "../w" });

        Assert.Equal(0, (await ExportAsync("ollama")).Code);

        Assert.Equal(Describe(manifest), Describe(ReadManifest("out")));
        static IEnumerable<string> Describe(JsonNode root) => root["layers"]!.AsArray()
            .Select(layer => $"{layer!["mediaType"]} {layer["name"]} {layer["digest"]} {root["config"]!["digest"]}")
            .Order();
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public void StoreOfOllama040_HasTheSameModel(bool isPulled, bool isList)
    {
        var older = Adopt(Library, "model", "template");
        var text = ReadManifest("original").ToJsonString();
        if (isList)
            text = $$"""{"manifests":[{"digest":"sha256:{{new string('0', 64)}}"},{"digest":"{{WriteBlob(text)}}"}]}""";
        _folder.Write($"original/{LibraryV2}", Encoding.UTF8.GetBytes(text));
        if (isPulled) ToolStores.Ollama(_folder.Path("original"), Library, ("model", [1]));
        else Directory.Delete(_folder.Path("original/manifests"), recursive: true);

        var found = Discover();

        Assert.Equal(older.Files.ToList(), found.Files.ToList());
        Assert.Equal((older.OllamaName, isPulled), (found.OllamaName, found.PrivateReason.Length == 0));
    }

    [Fact]
    public async Task NameThatOllama040GivesToAnotherModel_IsAConflict()
    {
        Adopt(Library, "model");
        _folder.Write($"out/{LibraryV2}", "{}"u8.ToArray());
        Assert.Equal(5, (await ExportAsync("ollama")).Code);
    }

    [Theory]
    [InlineData("m-Q4_0.gguf")]
    [InlineData("*.gguf")]
    public async Task Projector_IsExportedOrNamed_AndADraftHeadIsNoModel(string glob)
    {
        AddFiles("m-Q4_0.gguf", "mtp-m-Q4_0.gguf", "mmproj-F32.gguf", "mmproj-F16.gguf");

        await ExportAsync("ollama", "--files", glob);

        Assert.Equal(["model: m-Q4_0.gguf", "projector: mmproj-F16.gguf"], ReadLayers("out", "hf.co/org/m/Q4_0"));
        Assert.Contains("mmproj-F16", (await ExportAsync("hf-cache", "--files", "m-*")).Out, StringComparison.Ordinal);
    }

    private JsonNode ReadManifest(string store) =>
        JsonNode.Parse(File.ReadAllText(_folder.Path($"{store}/manifests/{Library}")))!;

    private string WriteBlob(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        ToolStores.Write(ToolStores.OllamaBlob(_folder.Path("original"), bytes), bytes);
        return $"sha256:{ToolStores.Hash(bytes)}";
    }

    private DiscoveredModel Adopt(string manifest, params string[] kinds)
    {
        ToolStores.Ollama(
            _folder.Path("original"), manifest,
            [.. kinds.Select((kind, i) => (kind, Encoding.UTF8.GetBytes($"{kind} {i}{(i > 0 ? " é" : "")}")))]);
        return Discover();
    }

    private DiscoveredModel Discover()
    {
        var found = Assert.Single(LocalModelSearch.Run([new("Ollama", _folder.Path("original"))]).Models);
        (_model.Model.Name, _model.Model.Source) = (found.Name, found.OllamaName);
        _model.OllamaLayers.AddRange(found.OllamaLayers);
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
