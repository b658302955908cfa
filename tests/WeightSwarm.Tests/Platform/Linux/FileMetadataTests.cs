using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Platform.Linux;

public sealed class FileMetadataTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Read_SparseFile_ReportsAllocatedBytes()
    {
        using (var file = File.Create(_folder.At("sparse")))
        {
            file.SetLength(64 << 20);
            file.Write(new byte[4096]);
        }
        var metadata = FileMetadata.Read(_folder.At("sparse"))!;
        Assert.Equal(64 << 20, metadata.Bytes);
        Assert.InRange(metadata.AllocatedBytes, 4096, 1 << 20);
    }

    [Fact]
    public void Read_File_ReturnsSizeTimeAndIdentity()
    {
        File.WriteAllText(_folder.At("f"), "hello");
        File.SetLastWriteTimeUtc(_folder.At("f"), DateTime.UnixEpoch.AddTicks(17_000_000_001_234_567));
        var metadata = FileMetadata.Read(_folder.At("f"))!;
        Assert.Equal(FileKind.File, metadata.Kind);
        Assert.Equal(5, metadata.Bytes);
        Assert.Equal(1_700_000_000_123_456_700, metadata.ModifiedNs);
        Assert.Equal(1, metadata.Links);
        Assert.Equal(FileMetadata.Read(_folder.Root)!.Device, metadata.Device);
        Assert.NotEqual(FileMetadata.Read(_folder.Root)!.Inode, metadata.Inode);
    }

    [Fact]
    public void Read_DistinguishesFileKinds()
    {
        File.CreateSymbolicLink(_folder.At("link"), "/nowhere");
        Assert.Equal(FileKind.Link, FileMetadata.Read(_folder.At("link"))!.Kind);
        Assert.Equal(FileKind.Folder, FileMetadata.Read(_folder.Root)!.Kind);
        Assert.Equal(FileKind.Other, FileMetadata.Read("/dev/null")!.Kind);
        Assert.Null(FileMetadata.Read(_folder.At("missing")));
        File.WriteAllText(_folder.At("file"), "");
        Assert.Null(FileMetadata.Read(_folder.At("file", "below a file")));
    }
}
