using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Tests.Import.Add.Scanning;

public sealed class FileRangeReaderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-parts-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void ManyParts_AreReadWithOneDescriptor()
    {
        var bytes = Enumerable.Range(0, 200).Select(n => (byte)n).ToArray();
        foreach (var part in bytes) File.WriteAllBytes(GetPath(part), [part]);

        using (var reader = FileRangeReader.Open(bytes.Select(part => (GetPath(part), 1L))))
        {
            Assert.Equal(bytes, reader.Read(0, 500));
            Assert.Equal(bytes[10..30], reader.Slice(10, 20).Read(0, 500));
            Assert.Equal(1, CountOpenParts());
        }

        Assert.Equal(0, CountOpenParts());
    }

    [Fact]
    public void Open_WithAMissingPart_FailsAndKeepsNothingOpen()
    {
        File.WriteAllBytes(GetPath(0), [0]);

        Assert.Throws<FileNotFoundException>(() => FileRangeReader.Open((GetPath(0), 1), (GetPath(1), 1)));
        Assert.Equal(0, CountOpenParts());
    }

    private string GetPath(int part) => Path.Combine(_folder, FormattableString.Invariant($"part{part}"));

    private int CountOpenParts() => Directory.GetFileSystemEntries("/proc/self/fd")
        .Count(link => new FileInfo(link).LinkTarget?.StartsWith(_folder, StringComparison.Ordinal) == true);
}
