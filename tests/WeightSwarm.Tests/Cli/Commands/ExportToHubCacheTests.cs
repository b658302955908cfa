using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Import.Add;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary><c>export</c> leaves a Hugging Face cache as a download would have.</summary>
public sealed class ExportToHubCacheTests : IDisposable
{
    private const string Name = "org/m", Cache = "out/models--org--m", Weights = "model.safetensors";
    private const string Q4 = "m-Q4_K_M.gguf", Q8 = "m-Q8_0.gguf";
    private static readonly string _commit = new('a', 40), _other = new('b', 40);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("README.md", Weights, false, true)]
    [InlineData("README.md", "modeling.py", false, true)]
    [InlineData("model-00001-of-00002.safetensors", Weights, false, true)]
    [InlineData("pytorch_model.bin", Weights, false, false)]
    [InlineData("pytorch_model.bin", Weights, true, true)]
    [InlineData(Weights, "README.md", true, false)]
    public async Task CachedMain_IsReplaced_OnlyIfBrokenOrOlder(string cached, string path, bool isOlder, bool replaces)
    {
        await ExportAsync(Create(Name, _other, cached));
        var model = Create(Name, _commit, path);
        if (isOlder) model.Download.Superseded.Add(_other);
        var marker = _folder.Write($"{Cache}/.no_exist/{_commit}/{path}", []);

        var result = await ExportAsync(model);

        Assert.Equal(replaces ? _commit : _other, Read("refs/main"));
        Assert.Contains(replaces ? "Replaced" : "Kept", result.Out, StringComparison.Ordinal);
        Assert.False(File.Exists(marker));
    }

    [Theory]
    [InlineData("config.json", Weights)]
    [InlineData("config.json", "tokenizer.json")]
    [InlineData(Weights, "tokenizer.json")]
    [InlineData(Weights, "modeling.py")]
    public async Task CachedMain_IsReplaced_IfItOnlyLostAnEssentialFile(string kept, string lost)
    {
        await ExportAsync(Create(Name, _other, kept, "NOTICE.md"));

        await ExportAsync(Create(Name, _commit, kept, lost));

        Assert.Equal(_commit, Read("refs/main"));
    }

    [Fact]
    public async Task TypedName_SharesTheCopy_AndOutlivesTheOtherName()
    {
        var model = Create(Name, _commit, Weights);
        model.Download.Repository = "old/m";

        await ExportAsync(model, "--copy");

        Assert.Equal(2, FileMetadata.Read(_folder.Path($"{Cache}/blobs/{model.Files[0].Blob}"))!.Links);
        Directory.Delete(_folder.Path(Cache), recursive: true);
        Assert.Equal(Weights, File.ReadAllText(_folder.Path($"out/models--old--m/snapshots/{_commit}/{Weights}")));
    }

    [Fact]
    public async Task FileList_IsWholeOrAbsent()
    {
        var model = Create(Name, _commit, Q4, Q8);
        Assert.Contains("local_files_only", (await ExportAsync(model, "--files", Q4)).Out, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Path($"{Cache}/trees")));

        model.Download.Snapshots[0].Complete = true;
        await ExportAsync(model, "--files", Q4);
        Assert.Equal(2, JsonNode.Parse(Read($"trees/{_commit}.json"))!["files"]!.AsObject().Count);
    }

    [Theory]
    [InlineData("{", false)]
    [InlineData("""{"files": {"model.safetensors": {}, ".DS_Store": {}}}""", false)]
    [InlineData("""{"files": {"model.safetensors": {}}}""", true)]
    public async Task CachedFileList_IsKept_OnlyIfItCanBeSatisfied(string list, bool isKept)
    {
        var model = Create(Name, _commit, Weights);
        model.Download.Snapshots[0].Complete = true;
        _folder.Write($"{Cache}/trees/{_commit}.json", Encoding.UTF8.GetBytes(list));

        await ExportAsync(model);

        Assert.Equal(isKept, Read($"trees/{_commit}.json") == list);
    }

    [Theory]
    [InlineData("older")]
    [InlineData("unknown")]
    [InlineData("pinned")]
    public async Task QuantisationsOfTwoCommits_AreBothUnderMain(string first)
    {
        var (q4, q8) = (Create(Name, _other, Q4), Create(Name, _commit, Q8));
        if (first == "older") q8.Download.Superseded.AddRange([_commit, _other]);
        if (first == "pinned")
        {
            q4.Download.Snapshots[0].Refs.Clear();
            q8.Download.Snapshots[0].Refs.Clear();
        }

        await ExportAsync(q4);
        await ExportAsync(q8);

        var main = $"snapshots/{Read("refs/main")}";
        Assert.Equal((Q4, Q8), (Read($"{main}/{Q4}"), Read($"{main}/{Q8}")));
        Assert.Single(Directory.GetFiles(_folder.Path($"{Cache}/snapshots/{_other}")));
        Assert.DoesNotContain("Replaced", (await ExportAsync(q8)).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dependencies_AreExportedTransitively_AndAMissingOneIsNamed()
    {
        var (adapter, absent) = (Create(Name, _commit, Weights), Create("org/base", _commit, Weights));
        adapter.Download.Needed.Add("org/base@v1");
        absent.Download.Needed.AddRange([Name, "openai-community/gpt2"]);
        absent.Files[0].Place = "";
        var replies = new Queue<IMessage>([adapter, absent, Create("openai-community/gpt2", _commit, Weights)]);
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.Replies = _ => new[] { replies.Dequeue() }.ToAsyncEnumerable();

        var result = await daemon.RunAsync("export", Name, "--to", "hf-cache", _folder.Path("out"));

        Assert.Equal(0, result.Code);
        Assert.Contains("needs org/base@v1", result.Error, StringComparison.Ordinal);
        Assert.True(File.Exists(_folder.Path("out/models--gpt2/refs/main")));
    }

    [Fact]
    public async Task References_NeverLeadToAWriteOutsideTheCache()
    {
        var outside = _folder.Write("outside", "../.."u8.ToArray());
        Directory.CreateDirectory(_folder.Path($"{Cache}/refs"));
        File.CreateSymbolicLink(_folder.Path($"{Cache}/refs/main"), outside);
        var model = Create(Name, _commit, Weights);
        model.Download.Snapshots[0].Refs.Add("../../../outside");

        Assert.Equal(5, (await ExportAsync(model)).Code);
        Assert.Equal((_commit, "../.."), (Read("refs/main"), File.ReadAllText(outside)));
    }

    private LocateReply Create(string name, string commit, params string[] paths)
    {
        var snapshot = new HubSnapshotInfo { Commit = commit, Refs = { "main" } };
        var model = new LocateReply { Model = new() { Name = name }, Commit = commit, Download = new() };
        model.Download.Snapshots.Add(snapshot);
        foreach (var path in paths)
        {
            var content = Encoding.UTF8.GetBytes(path);
            var (hash, bytes, place) = (ToolStores.Hash(content), (ulong)content.Length, _folder.Write(path, content));
            snapshot.Files.Add(new HubSnapshotFileInfo { Path = path, Bytes = bytes, Sha256 = hash, Blob = hash });
            model.Files.Add(
                new LocatedFileInfo { Path = path, Bytes = bytes, Sha256 = hash, Blob = hash, Place = place });
        }
        return model;
    }

    private string Read(string path) => File.ReadAllText(_folder.Path($"{Cache}/{path}"));

    private Task<CliResult> ExportAsync(LocateReply model, params string[] more) =>
        FakeDaemon.Run(model, ["export", Name, "--to", "hf-cache", _folder.Path("out"), .. more]);
}
