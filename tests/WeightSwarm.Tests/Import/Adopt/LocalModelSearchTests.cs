using System.Text;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Tests.Formats.Files;
using WeightSwarm.Tests.Import.Add;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Import.Adopt;

/// <summary>Searching the model folders of Ollama, llama.cpp and LM Studio, and ordinary folders.</summary>
public sealed class LocalModelSearchTests : IDisposable
{
    private static readonly byte[] _weights = GgufWriter.Small(3, false);
    private static readonly byte[] _apache =
        "                                 Apache License\n   Version 2.0, January 2004\n"u8.ToArray();

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Run_OllamaModel_MapsLayersToFileNames()
    {
        ToolStores.Ollama(
            _folder.Root, "registry.ollama.ai/library/tiny/1b", ("model", _weights), ("license", _apache),
            ("params", "{}"u8.ToArray()));
        ToolStores.Ollama(
            _folder.Root, "registry.ollama.ai/library/tiny/latest", ("model", _weights), ("license", _apache),
            ("params", "{}"u8.ToArray()));
        var model = Assert.Single(Run().Models);
        var hash = ToolStores.Hash(_weights);
        Assert.Equal(
            ("ollama/tiny", $"1b-{hash[..12]}", "Apache-2.0", "registry.ollama.ai/library/tiny:1b"),
            (model.Name, model.Revision, model.Licence, model.OllamaName));
        Assert.Equal(["model.gguf", "LICENSE", "params.json"], model.Files.Select(file => file.Path));
        Assert.Equal(
            (ToolStores.OllamaBlob(_folder.Root, _weights), hash), (model.Files[0].FullPath, model.Files[0].Sha256));
        Assert.False(model.IsPlain);
    }

    [Fact]
    public void Run_OllamaModelFromAHub_KeepsItsHubName()
    {
        ToolStores.Ollama(
            _folder.Root, "hf.co/org/Tiny-GGUF/Q4_K_M", ("model", _weights), ("params", "{}"u8.ToArray()));
        var model = Assert.Single(Run().Models);
        // Ollama's extra layers are omitted, so that the model matches the one on Hugging Face.
        Assert.Equal(("org/Tiny-GGUF", "Tiny-Q4_K_M.gguf"), (model.Name, Assert.Single(model.Files).Path));
        File.Delete(model.Files[0].FullPath);
        Assert.Equal(["Tiny-Q4_K_M.gguf"], Assert.Single(Run().Models).Missing.AsEnumerable());
    }

    [Fact]
    public void Run_LlamaCppCache_ParsesOrganisationModelAndFile()
    {
        _folder.Write("org_my_model-GGUF_q4-00001-of-00002.gguf", _weights);
        _folder.Write("org_my_model-GGUF_q4-00001-of-00002.gguf.etag", Encoding.ASCII.GetBytes(
            $"\"{ToolStores.Hash(_weights)}\""));
        _folder.Write("org_my_model-GGUF_q4-00002-of-00002.gguf.downloadInProgress", [1]);
        _folder.Write("manifest=org=my_model-GGUF=Q4.json", """
            {"ggufFile":{"rfilename":"q4-00001-of-00002.gguf","size":1}}
            """u8.ToArray());
        _folder.Write("other_m_x.gguf", _weights);
        _folder.Write("other_m_x.gguf.json", """
            {"url":"https://huggingface.co/other/m/resolve/main/x.gguf"}
            """u8.ToArray());
        var models = Run().Models;
        Assert.Equal(["org/my_model-GGUF", "other/m"], models.Select(model => model.Name));
        Assert.Equal(["q4-00002-of-00002.gguf"], models[0].Missing.AsEnumerable());
        Assert.Equal(ToolStores.Hash(_weights), models[0].Files[0].Sha256);
        Assert.Equal(("x.gguf", true), (models[1].Files[0].Path, models[1].Missing.IsEmpty));
    }

    [Fact]
    public void Run_LmStudioModels_AreNamedByTheirFolders()
    {
        var weights = new GgufWriter(3, false).Start(1, 1).Text("general.license").U32(8).Text("apache-2.0")
            .Text("norm").U32(1).Size(1).U32(0).U64(0).Data(32, 4);
        _folder.Write(".lmstudio/models/org/Tiny-GGUF/tiny.gguf", weights);
        var found = LocalModelSearch.Run([new ToolCacheFolder("LM Studio", _folder.Path(".lmstudio/models"))]);
        var model = Assert.Single(found.Models);
        Assert.Equal(("org/Tiny-GGUF", "Apache-2.0", ""), (model.Name, model.Licence, model.Problem));
    }

    [Fact]
    public void Run_OrdinaryFolder_FindsModelFoldersAndLooseFiles()
    {
        _folder.Write("a.gguf", _weights);
        _folder.Write("b.gguf", _weights);
        _folder.Write("deep/down/m/config.json", "{}"u8.ToArray());
        _folder.Write("deep/down/m/w.safetensors", WeightBytes.SmallSafetensors());
        _folder.Write("deep/photos/x.jpg", [1]);
        _folder.Write(".hidden/m/w.gguf", _weights);
        Directory.CreateSymbolicLink(_folder.Path("again"), _folder.Path("deep"));
        Assert.Equal(
            [_folder.Path("a.gguf"), _folder.Path("b.gguf"), _folder.Path("deep/down/m")],
            Run().Models.Select(model => model.Path));
    }

    [Fact]
    public void Run_FolderWithTwoPaths_IsSearchedOnce()
    {
        _folder.Write("models/a.gguf", _weights);
        Directory.CreateSymbolicLink(_folder.Path("link"), _folder.Path("models"));
        var found = LocalModelSearch.Run(
            [new ToolCacheFolder("a", _folder.Path("models")),
                new ToolCacheFolder("b", _folder.Path("link"))]);
        Assert.Equal((1, 1), (found.Models.Length, found.Stores.Length));
    }

    [Fact]
    public void FindActive_PrefersVariable_ThenExistingFolder_ThenDefault()
    {
        var variables = new Dictionary<string, string>();
        string? FindActive(string tool) =>
            KnownToolCaches.FindActive(tool, variables.GetValueOrDefault, _folder.Root);
        Assert.Equal(_folder.Path(".lmstudio/models"), FindActive("LM Studio"));
        Directory.CreateDirectory(_folder.Path(".cache/lm-studio/models"));
        Assert.Equal(_folder.Path(".cache/lm-studio/models"), FindActive("LM Studio"));
        variables["TRANSFORMERS_CACHE"] = "/old";
        Assert.Equal(_folder.Path(".cache/huggingface/hub"), FindActive("Hugging Face"));
        variables["HF_HOME"] = "/data/hf";
        Assert.Equal("/data/hf/hub", FindActive("Hugging Face"));
        Assert.Null(KnownToolCaches.FindActive("LM Studio", _ => null, ""));
    }

    [Fact]
    public void List_IncludesConfiguredAndDefaultFolders()
    {
        var variables = new Dictionary<string, string> { ["HF_HOME"] = "/data/hf", ["OLLAMA_MODELS"] = "~/ollama/" };
        var paths = KnownToolCaches.List(variables.GetValueOrDefault, "/home/ann").Select(store => store.Path)
            .ToList();
        Assert.Contains("/data/hf/hub", paths);
        Assert.Contains("/home/ann/.cache/huggingface/hub", paths);
        Assert.Contains("/home/ann/ollama", paths);
        Assert.Contains("/home/ann/.lmstudio/models", paths);
        Assert.DoesNotContain(KnownToolCaches.List(_ => null, ""), store => !Path.IsPathRooted(store.Path));
    }

    private LocalModelSearchResult Run() => LocalModelSearch.Run([new ToolCacheFolder("x", _folder.Root)]);
}
