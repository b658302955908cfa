using WeightSwarm.Platform.Disks;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Platform.Disks;

public sealed class AtomicFileBatchTests : IDisposable
{
    private const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(2)]
    [InlineData(40)]
    public void Files_GetTheirNamesOnlyWhenCommitted(byte count)
    {
        File.WriteAllBytes(_folder.At("0"), [9]);
        using var batch = new AtomicFileBatch(_folder.Root);
        for (byte file = 0; file < count; file++) batch.Add($"{file}", [file], Mode);
        Assert.Equal([9], File.ReadAllBytes(_folder.At("0")));
        Assert.False(File.Exists(_folder.At("1")));

        batch.Commit();

        Assert.Equal(count, Directory.GetFiles(_folder.Root).Length);
        for (byte file = 0; file < count; file++) Assert.Equal([file], File.ReadAllBytes(_folder.At($"{file}")));
    }

    [Fact]
    public void FailedCommit_KeepsTheOldFile_AndLeavesNoOther()
    {
        File.WriteAllBytes(_folder.At("old"), [9]);
        using (var batch = new AtomicFileBatch(_folder.Root))
        {
            batch.Add("old", [1], Mode);
            batch.Add("new", [2], Mode);
            Disk.Of(_folder.Root).BeforeAccess = access =>
            {
                if (access == DiskAccess.Write) throw new IOException("injected");
            };
            Assert.Throws<IOException>(batch.Commit);
        }

        Assert.Equal([9], File.ReadAllBytes(Assert.Single(Directory.GetFiles(_folder.Root))));
    }
}
