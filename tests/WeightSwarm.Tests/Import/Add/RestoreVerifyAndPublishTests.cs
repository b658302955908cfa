using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Core.Content.Models;
using WeightSwarm.Tests.Core.Content.Torrents;

namespace WeightSwarm.Tests.Import.Add;

public sealed class RestoreVerifyAndPublishTests : IDisposable
{
    private const int K = 16384;

    private readonly TempFolder _folder = new();
    private readonly Manifest _manifest;
    private readonly (string Path, byte[] Content)[] _files =
    [
        ("a.bin", NaiveTorrent.CreateContent(1, (3 * K) + 1)), ("d/e/f.json", NaiveTorrent.CreateContent(2, 100)),
        ("d/empty", []),
    ];

    public RestoreVerifyAndPublishTests()
    {
        var metainfo = MetainfoTests.AssertValid(NaiveTorrent.Build("n", K, _files));
        var sha256 = metainfo.Files.Select(f => Hash256.Compute(_files.Single(g => g.Path == f.Path).Content));
        _manifest = Manifest.Create(metainfo, [.. sha256]);
        foreach (var (path, content) in _files) _folder.Write($"stage/{path}", content);
    }

    private string Staging => _folder.Path("stage");
    private string Target => _folder.Path("out/model");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Verify_IntactFolder_PassesAndReportsFullProgress()
    {
        var last = new FileHashProgress(0, 0, "");
        var verdicts = await ManifestFileVerifier.VerifyAsync(Staging, _manifest.Files, new Sink(p => last = p));
        Assert.All(verdicts, v => Assert.Equal((FileVerificationStatus.Intact, ""), (v.Outcome, v.Detail)));
        Assert.Equal(_manifest.Files.AsEnumerable(), verdicts.Select(v => v.File));
        Assert.Equal((_manifest.Bytes, _manifest.Bytes), (last.Bytes, last.TotalBytes));
    }

    [Fact]
    public async Task Verify_DamagedFolder_NamesEveryBadFile()
    {
        var flipped = File.ReadAllBytes(_folder.Path("stage/a.bin"));
        flipped[^1] ^= 1;
        File.WriteAllBytes(_folder.Path("stage/a.bin"), flipped);
        File.Delete(_folder.Path("stage/d/e/f.json"));
        File.WriteAllBytes(_folder.Path("stage/d/empty"), [1]);
        var verdicts = await ManifestFileVerifier.VerifyAsync(Staging, _manifest.Files);
        Assert.Equal(
            [FileVerificationStatus.Corrupt, FileVerificationStatus.Missing, FileVerificationStatus.WrongSize],
            verdicts.Select(v => v.Outcome));
        Assert.All(verdicts, v => Assert.Contains(v.File.Path, v.Detail, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Verify_FolderInPlaceOfAFile_IsUnreadable()
    {
        File.Delete(_folder.Path("stage/a.bin"));
        Directory.CreateDirectory(_folder.Path("stage/a.bin"));
        Assert.Equal(FileVerificationStatus.Unreadable,
            (await ManifestFileVerifier.VerifyAsync(Staging, _manifest.Files))[0].Outcome);
        var parent = await ManifestFileVerifier.VerifyAsync(_folder.Write("file", [1]), _manifest.Files);
        Assert.All(parent, v => Assert.Equal(FileVerificationStatus.Unreadable, v.Outcome));
    }

    [Fact]
    public async Task Verify_Cancelled_Throws()
    {
        using var cancellation = new CancellationTokenSource();
        cancellation.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            ManifestFileVerifier.VerifyAsync(Staging, _manifest.Files, null, cancellation.Token));
    }

    [Fact]
    public async Task Publish_StagedFiles_AreMovedToTheTarget()
    {
        File.Delete(_folder.Path("stage/d/empty"));
        RestoredFileMover.Publish(Staging, Target, _manifest.Files);
        var verdicts = await ManifestFileVerifier.VerifyAsync(Target, _manifest.Files);
        Assert.All(verdicts, v => Assert.Equal(FileVerificationStatus.Intact, v.Outcome));
        Assert.Empty(Directory.EnumerateFiles(Staging, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public void Publish_IntoAFolderWithOtherFiles_LeavesThemAlone()
    {
        var other = _folder.Write("out/model/d/mine", [9]);
        RestoredFileMover.Publish(Staging, Target, _manifest.Files);
        Assert.Equal([9], File.ReadAllBytes(other));
    }

    [Theory]
    [InlineData("a.bin")]
    [InlineData("d/e/f.json")]
    [InlineData("d/empty")]
    public void Publish_WhereANameIsTaken_ChangesNothing(string taken)
    {
        var path = _folder.Write($"out/model/{taken}", [9]);
        AssertCollision(path);
        Assert.Equal([9], File.ReadAllBytes(path));
        Assert.Equal([path], Directory.EnumerateFiles(Target, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public void Publish_OverADanglingLink_ChangesNothing()
    {
        Directory.CreateDirectory(Target);
        File.CreateSymbolicLink(Path.Combine(Target, "a.bin"), "/nowhere/at/all");
        AssertCollision("a.bin");
    }

    [Fact]
    public void Publish_IntoAHubSnapshotWithMissingBlob_KeepsLinkAndRestoresBlob()
    {
        var snapshot = _folder.Path("models--o--m/snapshots/c");
        Directory.CreateDirectory(snapshot);
        Directory.CreateDirectory(_folder.Path("models--o--m/blobs"));
        File.CreateSymbolicLink(Path.Combine(snapshot, "a.bin"), "../../blobs/1234");
        RestoredFileMover.Publish(Staging, snapshot, _manifest.Files);
        Assert.Equal("../../blobs/1234", new FileInfo(Path.Combine(snapshot, "a.bin")).LinkTarget);
        var content = _files.Single(f => f.Path == "a.bin").Content;
        Assert.Equal(content, File.ReadAllBytes(_folder.Path("models--o--m/blobs/1234")));
    }

    [Theory]
    [InlineData("out")]
    [InlineData("out/model")]
    [InlineData("out/model/d")]
    public void Publish_FileInPlaceOfAFolder_ChangesNothing(string file)
    {
        _folder.Write(file, [9]);
        var error = FailToPublish(Target);
        Assert.True(error.Code.ToName() is "exists" or "publish", error.Message);
        Assert.Equal([9], File.ReadAllBytes(_folder.Path(file)));
        AssertStagingIntact();
    }

    [Fact]
    public void Publish_ThroughALinkInTheTarget_ChangesNothing()
    {
        Directory.CreateDirectory(Target);
        Directory.CreateDirectory(_folder.Path("elsewhere"));
        Directory.CreateSymbolicLink(Path.Combine(Target, "d"), _folder.Path("elsewhere"));
        AssertCollision("/d'");
        Assert.Empty(Directory.EnumerateFileSystemEntries(_folder.Path("elsewhere")));
    }

    [Fact]
    public void Publish_UnstagedFile_ChangesNothing()
    {
        File.WriteAllBytes(_folder.Path("stage/a.bin"), [1]);
        var error = FailToPublish(Target);
        Assert.Equal("publish", error.Code.ToName());
        Assert.Contains("a.bin' has 1 bytes, not 49153", error.Message, StringComparison.Ordinal);
        File.Delete(_folder.Path("stage/a.bin"));
        File.CreateSymbolicLink(_folder.Path("stage/a.bin"), "/etc/hostname");
        Assert.Contains("is not a regular file", FailToPublish(Target).Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Path("out")));
    }

    [Fact]
    public void Publish_OntoAnotherVolume_ChangesNothing()
    {
        // /dev/shm is a separate volume on every Linux system that has it.
        Assert.True(Directory.Exists("/dev/shm"), "this test needs /dev/shm");
        var elsewhere = $"/dev/shm/weightswarm-test-{Guid.NewGuid():N}";
        var error = FailToPublish(elsewhere);
        Assert.Contains("are on different volumes", error.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(elsewhere));
        AssertStagingIntact();
    }

    [Fact]
    public void Flush_MissingPaths_Throws()
    {
        Assert.ThrowsAny<IOException>(() => FileFlusher.FlushFolder(_folder.Path("none")));
        Assert.ThrowsAny<IOException>(() => FileFlusher.FlushFile(_folder.Path("none")));
        FileFlusher.FlushFolder(_folder.Root);
        FileFlusher.FlushFile(_folder.Path("stage/a.bin"));
    }

    private CommandException FailToPublish(string target) =>
        Assert.Throws<CommandException>(() => RestoredFileMover.Publish(Staging, target, _manifest.Files));

    private void AssertCollision(string expected)
    {
        var error = FailToPublish(Target);
        Assert.Equal((ExitCode.Refused, "exists"), (error.ExitCode, error.Code.ToName()));
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        AssertStagingIntact();
    }

    private void AssertStagingIntact() =>
        Assert.All(_files, f => Assert.Equal(f.Content, File.ReadAllBytes(_folder.Path($"stage/{f.Path}"))));

    private sealed class Sink(Action<FileHashProgress> report) : IProgress<FileHashProgress>
    {
        public void Report(FileHashProgress value) => report(value);
    }
}
