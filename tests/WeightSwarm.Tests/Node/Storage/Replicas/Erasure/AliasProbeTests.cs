using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

public sealed class AliasProbeTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public AliasProbeTests()
    {
        foreach (var name in new[] { "erased", "kept" })
            File.WriteAllText(Path.Combine(Directory.CreateDirectory(_folder.At(name)).FullName, "file"), "data");
    }

    private Disk Disk => Disk.Of(_folder.Root);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("erased", "kept")]
    [InlineData("kept", "erased")]
    public void Pool_ThatShowsOneFoldersFilesInTheOther_IsDetected(string disk, string pool)
    {
        Assert.True(AreSeparate());

        Disk.BeforeAccess = _ =>
        {
            foreach (var file in Directory.GetFiles(_folder.At(disk)))
                if (_folder.At(pool, Path.GetFileName(file)) is var shown && !File.Exists(shown))
                    File.Copy(file, shown);
        };

        Assert.False(AreSeparate(mayWriteBesideKept: disk == "kept"));
    }

    [Fact]
    public void Link_ToAKeptFile_IsDetected_WithoutWritingBesideIt()
    {
        Assert.True(HardLink.TryCreate(_folder.At("kept/file"), _folder.At("snapshot"), 4));
        File.Delete(_folder.At("erased/file"));
        File.CreateSymbolicLink(_folder.At("erased/file"), _folder.At("kept/file"));
        Disk.BeforeAccess = access => Assert.NotEqual(DiskAccess.Write, access);

        Assert.False(AreSeparate(mayWriteBesideKept: false));
    }

    [Fact]
    public void FullFolder_ThatTakesNoHardLinkEither_GivesNoAnswer()
    {
        var writes = 0;
        Disk.BeforeAccess = access =>
        {
            if (access != DiskAccess.Write) return;
            if (++writes == 1) throw new IOException("injected", Errno.NoSpace);
            // No link is made to a file whose size has changed.
            File.AppendAllText(_folder.At("erased/file"), "more");
        };

        Assert.Throws<IOException>(() => AreSeparate());
    }

    private bool AreSeparate(bool mayWriteBesideKept = true) =>
        AliasProbe.AreSeparate([_folder.At("erased/file")], [_folder.At("kept/file")], mayWriteBesideKept);
}
