using System.Text;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Tests.Formats.Files;
using WeightSwarm.Tests.Import.Add;

namespace WeightSwarm.Tests.Import.Adopt;

/// <summary>Searching ModelScope's caches, and LM Studio's folder after its user has moved it.</summary>
public sealed class MovedAndForeignCacheTests : IDisposable
{
    private const string Snapshot = ".cache/modelscope/models/acme--Tiny2.5/snapshots/master";
    private const string Legacy = ".cache/modelscope/hub/models/acme/Tiny2___5";

    private readonly TempFolder _home = new();

    public void Dispose() => _home.Dispose();

    [Theory]
    [InlineData(Snapshot)]
    [InlineData(Legacy)]
    [InlineData(".cache/modelscope/hub/acme/Tiny2___5")]
    [InlineData(".cache/modelscope/models/acme/Tiny2.5")]
    public void ModelScopeCache_NamesItsModels(string folder)
    {
        _home.Write($"{folder}/onnx/model.safetensors", WeightBytes.SmallSafetensors());
        Write($"{folder}/README.md", "---\nlicense: Apache License 2.0\n---\nSee blob/master.");
        _home.Write(".cache/modelscope/hub/datasets/acme/set/model.safetensors", WeightBytes.SmallSafetensors());
        var model = Assert.Single(Search());
        Assert.Equal(
            ("acme/Tiny2.5", "Apache-2.0", "ModelScope", 2),
            (model.Name, model.Licence, model.Store.Tool, model.Files.Length));
    }

    [Theory]
    [InlineData("\x80\u0004\x95........}\x94\x8C\u0002id\x94\x8C\u000Cacme/Tiny2.5\x94s.", "acme/Tiny2.5")]
    [InlineData("\x80\u0003}q\0X\u0002\0\0\0idq\u0001X\u000C\0\0\0acme/Tiny2.5q\u0002s.", "acme/Tiny2.5")]
    [InlineData("id\u008C\u00FF../x", "")]
    [InlineData("idX", "")]
    [InlineData("", "")]
    public void ModelScopeDownloadElsewhere_IsNamedOnlyByItsIdFile(string pickle, string name)
    {
        _home.Write("work/m/model.safetensors", WeightBytes.SmallSafetensors());
        Write("work/m/.msc", "");
        Write("work/m/.mdl", pickle);
        Assert.Equal(name, Assert.Single(Search("work")).Name);
    }

    [Theory]
    [InlineData(Snapshot, Snapshot + "/tokenizer.json.incomplete")]
    [InlineData(Legacy, ".cache/modelscope/hub/models/._____temp/acme/Tiny2___5/tokenizer.json")]
    public void UnfinishedModelScopeDownload_IsIncomplete(string folder, string partial)
    {
        _home.Write($"{folder}/model.safetensors", WeightBytes.SmallSafetensors());
        Write(partial, "{");
        Assert.Equal(["tokenizer.json"], Assert.Single(Search()).Missing.AsEnumerable());
    }

    [Theory]
    [InlineData(".lmstudio/settings.json", "{\"downloadsFolder\":\"HOME/disk/models/\"}")]
    [InlineData(".cache/lm-studio/settings.json", "{\"downloadsFolder\":\"HOME/disk/models\"}")]
    [InlineData(".lmstudio-home-pointer", "HOME/disk\n")]
    public void MovedLmStudioFolder_IsSearchedAndExportedTo(string path, string text)
    {
        Write(path, text.Replace("HOME", _home.Root, StringComparison.Ordinal));
        _home.Write("disk/models/org/Tiny-GGUF/tiny.gguf", GgufWriter.Small(3, false));
        Directory.CreateDirectory(_home.Path(".lmstudio/models"));
        Assert.Equal("org/Tiny-GGUF", Assert.Single(Search()).Name);
        Assert.Equal("org/Tiny-GGUF", Assert.Single(Search("disk")).Name);
        Assert.Equal("org/Tiny-GGUF", Assert.Single(Search("disk/models/org/Tiny-GGUF")).Name);
        Assert.Equal(_home.Path("disk/models"), KnownToolCaches.FindActive("LM Studio", _ => null, _home.Root));
    }

    [Theory]
    [InlineData("{")]
    [InlineData("[]")]
    [InlineData("{\"downloadsFolder\":7}")]
    [InlineData("{\"downloadsFolder\":\"relative\"}")]
    [InlineData("{\"downloadsFolder\":\"/a\\u0000\"}")]
    public void InvalidLmStudioSettings_AreIgnored(string text)
    {
        Write(".lmstudio/settings.json", text);
        Write(".lmstudio-home-pointer", text);
        Assert.Equal(_home.Path(".lmstudio/models"), KnownToolCaches.FindActive("LM Studio", _ => null, _home.Root));
    }

    private void Write(string path, string text) => _home.Write(path, Encoding.Latin1.GetBytes(text));

    private List<DiscoveredModel> Search(params string[] folders) =>
    [
        .. LocalModelSearch.Run(
        [
            .. folders.Select(folder => new ToolCacheFolder("folder", _home.Path(folder))),
            .. KnownToolCaches.List(_ => null, _home.Root)
                .Where(store => store.Path.StartsWith(_home.Root, StringComparison.Ordinal)),
        ]).Models,
    ];
}
