using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Add;

public sealed class ModelLocationTests : IDisposable
{
    private const string Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";
    private const string Later = "0123456789abcdef0123456789abcdef01234567";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("models--org--m")]
    [InlineData("models--org--m/snapshots")]
    [InlineData("models--org--m/snapshots/" + Commit)]
    [InlineData("models--org--m/blobs")]
    [InlineData("")]
    public void FindAll_AnyPathInAHubCache_ReturnsTheSnapshot(string path)
    {
        WriteSnapshot("models--org--m", Commit);
        var source = Assert.Single(ModelLocation.FindAll(_folder.Path(path), ""));
        Assert.Equal(
            (_folder.Path($"models--org--m/snapshots/{Commit}"), "org/m", Commit),
            (source.Path, source.Name, source.Commit));
        // Blobs and refs are not listed, so each byte is included once.
        Assert.Equal(["w.bin"], ModelFolderScanner.Run(source.Path).Files.Select(file => file.Path));
    }

    [Fact]
    public void FindAll_FileInASnapshot_KeepsNameAndCommit()
    {
        WriteSnapshot("models--org--m", Commit);
        var path = _folder.Path($"models--org--m/snapshots/{Commit}/w.bin");
        Assert.Equal(new ModelLocation(path, "org/m", Commit), Assert.Single(ModelLocation.FindAll(path, "")));
    }

    [Fact]
    public void FindAll_SeveralSnapshots_PicksMainOrTheRequestedOne()
    {
        WriteSnapshot("models--org--m", Commit);
        WriteSnapshot("models--org--m", Later);
        var repository = _folder.Path("models--org--m");
        Assert.Equal(Later, ModelLocation.FindAll(repository, "")[0].Commit);
        Assert.Equal(Commit, ModelLocation.FindAll(repository, Commit[..7])[0].Commit);
        File.Delete(_folder.Path("models--org--m/refs/main"));
        var error = Assert.Throws<CommandException>(() => ModelLocation.FindAll(repository, ""));
        Assert.Contains(Commit, error.Message, StringComparison.Ordinal);
        Assert.Contains("--revision", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void FindAll_CacheRoot_ReturnsEveryModel()
    {
        WriteSnapshot("hub/models--org--m", Commit);
        WriteSnapshot("hub/models--org--other", Later);
        _folder.Write("hub/datasets--org--d/snapshots/x/data", [1]);
        foreach (var path in new[] { "hub", "" })
            Assert.Equal(
                ["org/m", "org/other"], ModelLocation.FindAll(_folder.Path(path), "").Select(source => source.Name));
    }

    [Fact]
    public void CheckComplete_UnfinishedDownload_IsRejected()
    {
        WriteSnapshot("models--org--m", Commit);
        var snapshot = _folder.Path($"models--org--m/snapshots/{Commit}");
        _folder.Write($"models--org--m/blobs/{Commit[..8]}.incomplete", [1]);
        HubCache.CheckComplete(snapshot);
        var unfinished = _folder.Write("models--org--m/blobs/abcd.incomplete", [1]);
        var error = Assert.Throws<CommandException>(() => HubCache.CheckComplete(snapshot));
        Assert.Contains(unfinished, error.Message, StringComparison.Ordinal);
        HubCache.CheckComplete(Path.Combine(snapshot, "w.bin"));
    }

    [Fact]
    public void FindAll_LinkToAFolder_IsResolved()
    {
        WriteSnapshot("models--org--m", Commit);
        File.CreateSymbolicLink(_folder.Path("mine"), _folder.Path($"models--org--m/snapshots/{Commit}"));
        Assert.Equal("org/m", Assert.Single(ModelLocation.FindAll(_folder.Path("mine/"), "")).Name);
    }

    [Fact]
    public void FindAll_LinkToAnUnnamedModel_UsesTheLinkName()
    {
        _folder.Write("plain/w.bin", [1]);
        File.CreateSymbolicLink(_folder.Path("org--m"), _folder.Path("plain"));
        var source = Assert.Single(ModelLocation.FindAll(_folder.Path("org--m"), ""));
        Assert.Equal(new ModelLocation(_folder.Path("plain"), "org/m", ""), source);
    }

    [Fact]
    public void Clone_IsNamedByItsRemote_AndHasACommitWhileUnchanged()
    {
        var file = _folder.Write("clone/w.bin", [1, 2, 3]);
        RunGit("init", "-q");
        RunGit("remote", "add", "origin", "https://huggingface.co/org/Cloned.git");
        RunGit("add", ".");
        RunGit("-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-qm", "first");
        Assert.Equal("org/Cloned", ModelLocation.FindAll(_folder.Path("clone"), "")[0].Name);
        Assert.Equal(40, FindCommit("clone")?.Length);
        RunGit("worktree", "add", "-q", _folder.Path("second"), "HEAD");
        Assert.Equal("org/Cloned", ModelLocation.FindAll(_folder.Path("second"), "")[0].Name);
        Assert.Equal(40, FindCommit("second")?.Length);
        RunGit("remote", "set-url", "origin", "file:///srv/git/m.git");
        Assert.Equal("", ModelLocation.FindAll(_folder.Path("clone"), "")[0].Name);
        File.WriteAllBytes(file, [1, 2, 3, 4]);
        Assert.Null(FindCommit("clone"));
    }

    [Fact]
    public void Download_IsNamedByItsFolders_AndHasACommitWhileUnchanged()
    {
        var file = _folder.Write("org/m/w.bin", [1, 2, 3]);
        _folder.Write("org/m/.cache/huggingface/download/w.bin.metadata", [.. System.Text.Encoding.ASCII.GetBytes(
            $"{Commit}\nabcd\n{DateTimeOffset.UnixEpoch.AddYears(99).ToUnixTimeSeconds()}.25\n")]);
        Assert.Equal("org/m", ModelLocation.FindAll(_folder.Path("org/m"), "")[0].Name);
        Assert.Equal(Commit, FindCommit("org/m"));
        File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch.AddYears(100));
        Assert.Null(FindCommit("org/m"));
    }

    [Theory]
    [InlineData("anywhere/org--m", "", "org/m")]
    [InlineData("anywhere/Tiny-8B", "See https://huggingface.co/acme/Tiny-8B.\n", "acme/Tiny-8B")]
    [InlineData("anywhere/Tiny-8B", "acme/Tiny-8B-GGUF and other/Small", "")]
    [InlineData("anywhere/Tiny-8B", "acme/Tiny-8B or mirror/Tiny-8B", "")]
    [InlineData("org/m", "", "")]
    [InlineData("voices/Tiny-8B", "hf download acme/Tiny-8B --local-dir voices/Tiny-8B", "acme/Tiny-8B")]
    [InlineData("pretrained_models/Tiny-8B", "load('pretrained_models/Tiny-8B')", "")]
    public void FindAll_OrdinaryFolder_InfersOnlyAnUnambiguousName(string path, string card, string name)
    {
        _folder.Write($"{path}/w.bin", [1]);
        _folder.Write($"{path}/README.md", System.Text.Encoding.UTF8.GetBytes(card));
        Assert.Equal(name, ModelLocation.FindAll(_folder.Path(path), "")[0].Name);
    }

    private string? FindCommit(string path) =>
        PublisherFiles.Read(_folder.Path(path)).FindCommit(ModelFolderScanner.Run(_folder.Path(path)));

    private void WriteSnapshot(string repository, string commit)
    {
        _folder.Write($"{repository}/blobs/{commit[..8]}", [1, 2, 3]);
        _folder.Write($"{repository}/refs/main", System.Text.Encoding.ASCII.GetBytes(commit));
        Directory.CreateDirectory(_folder.Path($"{repository}/snapshots/{commit}"));
        File.CreateSymbolicLink(
            _folder.Path($"{repository}/snapshots/{commit}/w.bin"), $"../../blobs/{commit[..8]}");
    }

    private void RunGit(params string[] arguments)
    {
        using var git = System.Diagnostics.Process.Start("git", ["-C", _folder.Path("clone"), .. arguments]);
        git.WaitForExit();
        Assert.Equal(0, git.ExitCode);
    }
}
