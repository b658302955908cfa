using WeightSwarm.Core.Common.Values;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Platform.Linux;

public sealed class FileHasherTests : IDisposable
{
    private const int MiB = 1 << 20;

    private readonly string _path = Path.GetTempFileName();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(MiB)]
    [InlineData(2 * MiB + 1)]
    public void Compute_HashesAndReportsEveryByte(int length)
    {
        var content = WriteFile(length);
        var copy = new byte[length];
        using var file = FileHasher.Open(_path);

        var hash = FileHasher.Compute(file, length, (block, offset) => block.CopyTo(copy.AsSpan((int)offset)));

        Assert.Equal(Hash256.Compute(content), hash);
        Assert.Equal(content, copy);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(MiB)]
    public void Compute_FileLongerThanExpected_StopsEarlyAndDoesNotMatch(int expectedBytes)
    {
        var content = WriteFile(4 * MiB);
        using var file = FileHasher.Open(_path);
        long read = 0;

        var hash = FileHasher.Compute(file, expectedBytes, (block, _) => read += block.Length);

        Assert.NotEqual(Hash256.Compute(content.AsSpan(0, expectedBytes)), hash);
        Assert.InRange(read, expectedBytes + 1, expectedBytes + MiB);
    }

    public void Dispose() => File.Delete(_path);

    private byte[] WriteFile(int length)
    {
        byte[] content = [.. Enumerable.Range(0, length).Select(index => (byte)(index % 251))];
        File.WriteAllBytes(_path, content);
        return content;
    }
}
