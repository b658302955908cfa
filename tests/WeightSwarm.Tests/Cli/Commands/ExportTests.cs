using System.Collections.Immutable;
using WeightSwarm.Cli.Output;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Formats.Files;
using WeightSwarm.Tests.Import.Add;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary><c>export</c> writes other programs' folders in the layout that <c>adopt</c> reads.</summary>
public sealed class ExportTests : IDisposable
{
    private const string Name = "org/Tiny-GGUF", Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";
    private const string Store = ".lmstudio/models", Weights = "q4/Tiny-Q4_K_M.gguf", Card = "README.md";

    private static readonly byte[] _weights = [.. GgufWriter.Small(3, false), .. new byte[1 << 20]];

    private readonly TempFolder _folder = new();
    private readonly LocateReply _model = new()
    {
        Model = new ModelInfo { Name = Name, Revision = Commit },
        Commit = Commit,
        Newest = true,
        Architecture = "llama",
    };

    public ExportTests()
    {
        AddFile(Weights, _weights, isLarge: true);
        AddFile(Card, "---\nlicense: mit\n---\n"u8.ToArray(), isLarge: false);
        _model.Files.Add(new LocatedFileInfo { Path = "notes/empty", Sha256 = ToolStores.Hash([]), Blob = "e69de29b" });
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task HubCache_HasTheCommit_AndDeletingItLeavesTheNodesFile()
    {
        var result = await ExportAsync("hf-cache");
        Assert.Equal((0, ""), (result.Code, result.Error));
        var found = Assert.Single(FindModels("Hugging Face"));
        Assert.Equal((Name, Commit, "MIT"), (found.Name, found.Revision, found.Licence));
        Assert.Equal([Card, "notes/empty", Weights], found.Files.Select(file => file.Path).Order());
        Assert.Equal(_model.Files[0].Sha256, found.Files.Single(file => file.Path == Weights).Sha256);
        var repository = _folder.Path(Store + "/models--org--Tiny-GGUF");
        Assert.Equal(Commit, File.ReadAllText(Path.Combine(repository, "refs/main")));
        var link = new System.IO.FileInfo(Path.Combine(repository, "snapshots", Commit, Weights)).LinkTarget;
        Assert.Equal($"../../../blobs/{_model.Files[0].Sha256}", link);
        Assert.Equal(GetExpectedLinkCount(), FileMetadata.Read(_folder.Path(Weights))!.Links);

        Directory.Delete(repository, recursive: true);
        Assert.Equal(1, FileMetadata.Read(_folder.Path(Weights))!.Links);
        Assert.Equal(_weights, File.ReadAllBytes(_folder.Path(Weights)));
    }

    [Theory]
    [InlineData("hf-cache", "Hugging Face")]
    [InlineData("ollama", "Ollama")]
    [InlineData("lmstudio", "LM Studio")]
    public async Task SecondExport_ChangesNothing(string to, string tool)
    {
        Assert.Equal(0, (await ExportAsync(to)).Code);
        var found = Assert.Single(FindModels(tool));
        Assert.Equal((Name, ""), (found.Name, found.Problem));
        var before = ListEntries();
        var again = await ExportAsync(to);
        Assert.Equal((0, ""), (again.Code, again.Error));
        Assert.Contains("all already present", again.Out, StringComparison.Ordinal);
        Assert.Equal(before, ListEntries());
        Assert.Equal(GetExpectedLinkCount(), FileMetadata.Read(_folder.Path(Weights))!.Links);
    }

    [Fact]
    public async Task Ollama_GetsOneFile_UnderItsPullName()
    {
        var result = await ExportAsync("ollama");
        Assert.Contains($"ollama run hf.co/{Name}:Q4_K_M", result.Out, StringComparison.Ordinal);
        Assert.Equal("Tiny-Q4_K_M.gguf", Assert.Single(Assert.Single(FindModels("Ollama")).Files).Path);

        AddFile("Tiny-Q8_0.gguf", GgufWriter.Small(3, true), isLarge: true);
        result = await ExportAsync("ollama");
        Assert.Equal(2, result.Code);
        Assert.Contains("--files", result.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await ExportAsync("ollama", "--files", "*Q8_0.gguf")).Code);
        Assert.Equal(2, FindModels("Ollama").Length);
    }

    [Fact]
    public async Task ConflictingFile_IsKept()
    {
        _folder.Write(Store + "/org/Tiny-GGUF/Tiny-Q4_K_M.gguf", [1]);
        var result = await ExportAsync("lmstudio");
        Assert.Equal(5, result.Code);
        Assert.Contains("Tiny-Q4_K_M.gguf' already exists", result.Error, StringComparison.Ordinal);
        Assert.Equal([1], File.ReadAllBytes(_folder.Path(Store + "/org/Tiny-GGUF/Tiny-Q4_K_M.gguf")));
    }

    [Fact]
    public async Task DifferentMainRevision_IsKept_AndOutputNamesTheExportedOne()
    {
        _folder.Write(Store + "/models--org--Tiny-GGUF/refs/main", "0123"u8.ToArray());
        _folder.Write($"{Store}/models--org--Tiny-GGUF/snapshots/0123/{Weights}", _weights);
        var result = await ExportAsync("hf-cache");
        Assert.Contains($"revision {Commit}", result.Out, StringComparison.Ordinal);
        Assert.Equal("0123", File.ReadAllText(_folder.Path(Store + "/models--org--Tiny-GGUF/refs/main")));
    }

    [Fact]
    public async Task OlderRevision_GetsItsBranchesAndTags_ButNotMain()
    {
        _model.Newest = false;
        _model.Refs.AddRange(["v1", "refs/pr/4"]);
        Assert.Equal(0, (await ExportAsync("hf-cache")).Code);
        var refs = _folder.Path(Store + "/models--org--Tiny-GGUF/refs");
        Assert.All(_model.Refs, name => Assert.Equal(Commit, File.ReadAllText(Path.Combine(refs, name))));
        Assert.False(File.Exists(Path.Combine(refs, "main")));
    }

    [Fact]
    public async Task MissingFile_IsReported_AndNothingIsCreated()
    {
        _model.Files[0].Place = "";
        var result = await ExportAsync("hf-cache");
        Assert.Equal(7, result.Code);
        Assert.Contains(Weights, result.Error, StringComparison.Ordinal);
        Assert.Contains("weightswarm restore", result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Path(Store)));
        Assert.Equal(0, (await ExportAsync("hf-cache", "--files", Card)).Code);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task EditingAnExport_CannotChangeTheNodesFiles(bool isDonated)
    {
        foreach (var file in _model.Files) file.Donated = isDonated;
        var mode = File.GetUnixFileMode(_folder.Path(Weights));
        Assert.Equal(0, (await ExportAsync("lmstudio", "--files", "**")).Code);

        foreach (var path in new[] { Card, Weights })
        {
            var (own, exported) = (_folder.Path(path), _folder.Path($"{Store}/{Name}/{path}"));
            var isLinked = FileMetadata.Read(own)!.Inode == FileMetadata.Read(exported)!.Inode;
            Assert.Equal(isDonated && path == Weights && GetExpectedLinkCount() == 2, isLinked);
            Assert.Equal(isLinked, !File.GetUnixFileMode(exported).HasFlag(UnixFileMode.UserWrite));
        }
        if (!isDonated) Assert.Equal(mode, File.GetUnixFileMode(_folder.Path(Weights)));
    }

    [Fact]
    public async Task CopyOption_CreatesNoHardLinks()
    {
        Assert.Contains("1 copied", (await ExportAsync("lmstudio", "--copy")).Out, StringComparison.Ordinal);
        Assert.Equal(1, FileMetadata.Read(_folder.Path(Weights))!.Links);
    }

    [Theory]
    [InlineData(Weights)]
    [InlineData(Card)]
    public async Task DamagedFile_IsNotExported(string path)
    {
        using (var file = SharedFile.OpenWrite(_folder.Path(path))) file.WriteByte(0);
        var result = await ExportAsync("lmstudio", "--files", path);
        Assert.Equal(6, result.Code);
        Assert.Contains("damaged", result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Path(Store)));
    }

    [Fact]
    public async Task ModelName_WithPathTraversal_IsRejected()
    {
        _model.Model.Name = "../beside";
        Assert.Equal(5, (await ExportAsync("lmstudio")).Code);
        Assert.False(Directory.Exists(_folder.Path(".lmstudio")));
    }

    /// <summary>/proc is a different file system, so its files cannot be linked.</summary>
    [Fact]
    public async Task OnAnotherFileSystem_ACopyIsOffered_AndChecked()
    {
        const string Elsewhere = "/proc/self/status";
        _model.Files.Clear();
        _model.Files.Add(new LocatedFileInfo { Path = "a.gguf", Bytes = 1 << 20, Sha256 = "00", Place = Elsewhere });
        var result = await ExportAsync("lmstudio");
        Assert.Equal(5, result.Code);
        Assert.Contains("--copy", result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Path(Store)));
        result = await ExportAsync("lmstudio", "--copy");
        Assert.Equal(6, result.Code);
        Assert.Contains("SHA-256", result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Path(Store)));
    }

    [Theory]
    [InlineData("hf-cache")]
    [InlineData("ollama")]
    [InlineData("lmstudio")]
    public async Task Output_FitsTheTerminalWidth(string to)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(_model);
        var run = new CliRun { IsTerminal = true, Width = 40, Variables = { ["NO_COLOR"] = "1" } };
        var result = await daemon.RunAsync(run, ["export", Name, "--to", to, _folder.Path(Store)]);
        Assert.Equal(0, result.Code);
        Assert.All(result.Out.Split('\n'), line => Assert.InRange(TextWrapper.GetWidth(line), 0, 40));
    }

    /// <summary>Returns the expected link count: 1 if the file system supports reflinks, otherwise 2.</summary>
    private int GetExpectedLinkCount()
    {
        using var source = File.OpenHandle(_folder.Write("probe", [1]));
        using var target = File.OpenHandle(_folder.Write("clone", []), access: FileAccess.Write);
        return HardLink.TryReflink(source, target) ? 1 : 2;
    }

    private void AddFile(string path, byte[] content, bool isLarge)
    {
        _folder.Write(path, content);
        var hash = ToolStores.Hash(content);
        _model.Files.Add(new LocatedFileInfo
        {
            Path = path,
            Bytes = (ulong)content.Length,
            Sha256 = hash,
            Place = _folder.Path(path),
            Blob = isLarge ? hash : hash[..40],
            Donated = true,
        });
    }

    private Task<CliResult> ExportAsync(string to, params string[] more) =>
        FakeDaemon.Run(_model, ["export", Name, "--to", to, _folder.Path(Store), .. more]);

    private ImmutableArray<DiscoveredModel> FindModels(string tool) =>
        LocalModelSearch.Run([new ToolCacheFolder(tool, _folder.Path(Store))]).Models;

    private string[] ListEntries() =>
        [.. Directory.EnumerateFileSystemEntries(_folder.Path(Store), "*", SearchOption.AllDirectories).Order()];
}
