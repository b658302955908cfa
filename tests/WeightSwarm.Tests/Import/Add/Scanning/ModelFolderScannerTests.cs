using System.Diagnostics;
using System.Net.Sockets;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Import.Add.Scanning;

public sealed class ModelFolderScannerTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Run_NestedFolder_ListsFilesInTorrentOrder()
    {
        _folder.Write("m/dir/z", [1]);
        _folder.Write("m/dir-y/q", [1, 2]);
        _folder.Write("m/dir.x", []);
        _folder.Write("m/.gitattributes", [1]);
        Directory.CreateDirectory(_folder.Path("m/empty/folder"));
        var scan = ModelFolderScanner.Run(_folder.Path("m/"));
        Assert.Equal([".gitattributes", "dir/z", "dir-y/q", "dir.x"], scan.Files.Select(f => f.Path));
        Assert.Equal([1, 1, 2, 0], scan.Files.Select(f => f.Bytes));
        Assert.Equal(_folder.Path("m"), scan.Root);
        Assert.All(scan.Files, f => Assert.Equal(FileChangeStamp.Read(f.FullPath), f.Stamp));
    }

    [Fact]
    public void Run_SingleFile_TakesItsFolderAsRoot()
    {
        var path = _folder.Write("model.gguf", [1, 2]);
        var scan = ModelFolderScanner.Run(path);
        Assert.Equal(
            [new ScannedFile("model.gguf", path, FileChangeStamp.Read(path)!.Value)], scan.Files.AsEnumerable());
        Assert.Equal(_folder.Root, scan.Root);
    }

    [Fact]
    public void Run_CacheOfLinks_FollowsThemToTheirFiles()
    {
        _folder.Write("blobs/shared", [1, 2, 3]);
        File.CreateSymbolicLink(_folder.Path("blobs/abc"), "shared");
        Directory.CreateDirectory(_folder.Path("snapshots/c"));
        File.CreateSymbolicLink(_folder.Path("snapshots/c/w.bin"), "../../blobs/abc");
        var scan = ModelFolderScanner.Run(_folder.Path("snapshots/c"));
        Assert.Equal(3, scan.Bytes);
    }

    [Fact]
    public void Run_ToolFolders_AreSkippedAndListed()
    {
        _folder.Write("w", [1]);
        _folder.Write(".git/HEAD", [1]);
        _folder.Write(".cache/huggingface/download/w.metadata", [1]);
        var scan = ModelFolderScanner.Run(_folder.Root);
        Assert.Equal(["w"], scan.Files.Select(f => f.Path));
        Assert.Equal([".cache", ".git"], scan.SkippedPaths.Select(item => item.Path));
        Assert.Equal([".cache/huggingface/download/w.metadata"], scan.Spare.Select(f => f.Path));
    }

    [Fact]
    public void Run_JunkAndSecretsAtAnyDepth_AreSkippedAndListed()
    {
        _folder.Write("w", [1]);
        _folder.Write("sub/.DS_Store", [1, 2]);
        _folder.Write("sub/deep/.env", [1, 2, 3]);
        _folder.Write(".vscode/settings.json", [1]);
        _folder.Write("notes.txt", [.. "hf_"u8, .. Enumerable.Repeat((byte)'k', 34)]);
        var scan = ModelFolderScanner.Run(_folder.Root);
        Assert.Equal(["w"], scan.Files.Select(f => f.Path));
        Assert.Equal([".vscode", "notes.txt", "sub/.DS_Store", "sub/deep/.env"], scan.SkippedPaths.Select(l => l.Path));
        Assert.Equal(
            [".vscode/settings.json", "notes.txt", "sub/.DS_Store", "sub/deep/.env"], scan.Spare.Select(f => f.Path));
        var notes = ExcludedFileMessages.Format(scan.SkippedPaths).ToList();
        Assert.Equal(2, notes.Count);
        Assert.Contains(
            "'notes.txt' (contains a Hugging Face access token), 'sub/deep/.env'", notes[0], StringComparison.Ordinal);
        Assert.Contains("'.vscode', 'sub/.DS_Store'", notes[1], StringComparison.Ordinal);
    }

    [Fact]
    public void Run_UnreadableSkippedFile_IsIgnored()
    {
        _folder.Write("w", [1]);
        File.CreateSymbolicLink(_folder.Path(".lock"), "nowhere");
        _folder.Write(".cache/a\b", [1]);
        Assert.Equal("w", Assert.Single(ModelFolderScanner.Run(_folder.Root).Files).Path);
    }

    [Fact]
    public void Run_IncludePattern_SelectsFilesInSkippedFolders()
    {
        _folder.Write("w", [1]);
        _folder.Write(".hidden/a.json", [1]);
        _folder.Write(".hidden/b.txt", [1]);
        var scan = ModelFolderScanner.Run(_folder.Root, new ModelFileFilter([".hidden/*.json"], []));
        Assert.Equal([".hidden/a.json", "w"], scan.Files.Select(f => f.Path));
    }

    [Fact]
    public void Run_SingleSecretFile_IsRejectedByName() =>
        AssertFails("empty", _folder.Write("id_rsa", [1]), "'id_rsa'");

    [Fact]
    public void Run_NonexistentPath_IsMissing() => AssertFails("no-such-path", "none", "check the path");

    [Fact]
    public void Run_FolderWithoutFiles_IsEmpty()
    {
        Directory.CreateDirectory(_folder.Path("sub"));
        AssertFails("empty", "", "there are no files");
    }

    [Fact]
    public void Run_OnlyEmptyFiles_IsEmpty()
    {
        _folder.Write("a", []);
        AssertFails("empty", "", "every file in");
    }

    [Fact]
    public void Run_DanglingLink_IsRejected()
    {
        _folder.Write("a", [1]);
        File.CreateSymbolicLink(_folder.Path("b"), "nowhere");
        AssertFails("unsuitable", "", "broken symbolic link");
    }

    [Fact]
    public void Run_LinksToFolders_AreFollowedOnce()
    {
        _folder.Write("m/w", [1]);
        _folder.Write("m/step-5/v", [1]);
        _folder.Write("elsewhere/unet/u", [1]);
        File.CreateSymbolicLink(_folder.Path("m/latest"), "step-5");
        File.CreateSymbolicLink(_folder.Path("m/a"), "../elsewhere/unet");
        File.CreateSymbolicLink(_folder.Path("m/unet"), "../elsewhere/unet");
        var scan = ModelFolderScanner.Run(_folder.Path("m"), new ModelFileFilter(["a", "unet"], []));
        Assert.Equal(["a/u", "step-5/v", "w"], scan.Files.Select(f => f.Path));
        Assert.Equal(["latest", "unet"], scan.SkippedPaths.Select(item => item.Path));
    }

    [Fact]
    public void Run_LinkLoops_AreRejected()
    {
        _folder.Write("a", [1]);
        File.CreateSymbolicLink(_folder.Path("b"), ".");
        AssertFails("unsuitable", "", "symbolic link to a folder");
        File.Delete(_folder.Path("b"));
        File.CreateSymbolicLink(_folder.Path("b"), "b");
        AssertFails("unsuitable", "", "/b'");
    }

    [Fact]
    public void Run_Socket_IsRejected()
    {
        _folder.Write("a", [1]);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(_folder.Path("s")));
        AssertFails("unsuitable", "", "device, socket or pipe");
        AssertFails("unsuitable", "s", "device, socket or pipe");
    }

    [Fact]
    public void Run_Pipe_IsRejectedWithoutBlocking()
    {
        using var process = Process.Start("mkfifo", _folder.Path("p"));
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        AssertFails("unsuitable", "", "device, socket or pipe");
    }

    [Theory]
    [InlineData("a\\b", "U+005C")]
    [InlineData("a\nb", "U+000A")]
    public void Run_NameThatTorrentEnginesAlter_IsRejected(string name, string reason)
    {
        _folder.Write(name, [1]);
        AssertFails("unsuitable", "", reason);
    }

    [Fact]
    public void Run_NonUtf8Name_IsRejected()
    {
        using var process = Process.Start("sh", ["-c", "printf x > \"$1/$(printf 'a\\377b')\"", "sh", _folder.Root]);
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        AssertFails("unsuitable", "", "not plain UTF-8");
        File.Delete(_folder.Path("nothing"));
        using var removed = Process.Start("sh", ["-c", "rm \"$1\"/*", "sh", _folder.Root]);
        removed.WaitForExit();
    }

    [Fact]
    public void Run_NamesDifferingOnlyInCase_AreRejected()
    {
        _folder.Write("Config.json", [1]);
        _folder.Write("config.json", [1]);
        AssertFails("unsuitable", "", "'config.json' and 'Config.json' differ only");
    }

    [Fact]
    public void Run_FileWithoutReadPermission_IsUnreadable()
    {
        // Where file modes do not apply, use a file that the kernel makes write-only.
        _folder.Write("a", [1]);
        const string WriteOnly = "/sys/bus/platform/drivers_probe";
        if (!Privileges.BypassesFileModes)
            File.SetUnixFileMode(_folder.Write("secret", [1]), UnixFileMode.None);
        else
            File.CreateSymbolicLink(_folder.Path("secret"), WriteOnly);
        AssertFails("unreadable", "", "secret' cannot be read", include: "secret");
    }

    private void AssertFails(string code, string path, string reason, params string[] include)
    {
        var error = Assert.Throws<CommandException>(
            () => ModelFolderScanner.Run(_folder.Path(path), new ModelFileFilter(include, [])));
        Assert.Equal(code, error.Code.ToName());
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }
}
