using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Platform.Disks;

public sealed class DiskFileWriterTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public DiskFileWriterTests() => File.WriteAllBytes(FilePath, []);

    private string FilePath => _folder.At("file");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Blocks_ReachTheirOffsets_InFewOperations()
    {
        var (content, operations) = (new byte[3_000_000], 0);
        new Random(1).NextBytes(content);
        Disk.Of(_folder.Root).BeforeAccess = _ => operations++;

        await using (var writer = new DiskFileWriter(FilePath))
        {
            await writer.WriteAsync(content.AsMemory(1_500_000), 1_500_000);
            for (var at = 0; at < 1_500_000; at += 1_000) await writer.WriteAsync(content.AsMemory(at, 1_000), at);
        }

        Assert.Equal(content, await File.ReadAllBytesAsync(FilePath));
        Assert.InRange(operations, 1, 4);
    }

    [Fact]
    public async Task Disposal_ReportsThatBufferedBytesWereLost()
    {
        var writer = new DiskFileWriter(FilePath);
        await writer.WriteAsync(new byte[10], 0);
        Disk.Of(_folder.Root).BeforeAccess = _ => throw new IOException("injected", Errno.NoSpace);

        var error = await Assert.ThrowsAsync<NoSpaceForFileException>(() => writer.DisposeAsync().AsTask());

        Assert.Equal(DiskError.Full, Disk.Classify(error));
    }
}
