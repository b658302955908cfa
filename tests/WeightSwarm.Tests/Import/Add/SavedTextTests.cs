using System.Text;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Repository;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Import.Add;

/// <summary>A file gives the same result in every encoding and with every line end that editors save.</summary>
public sealed class SavedTextTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-8", "\r")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-16BE", "\n")]
    public void FileWithAByteOrderMark_ReadsLikeACleanOne(string encoding, string lineEnd)
    {
        string Save(string text)
        {
            var path = _folder.Path("file");
            File.WriteAllText(path, text.ReplaceLineEndings(lineEnd), Encoding.GetEncoding(encoding));
            return path;
        }

        var invite = new InviteEnvironmentVariables(
            name => name == InviteEnvironmentVariables.InviteFile ? Save("wsw1abc\n") : null);
        Assert.Equal("wsw1abc", invite.Read(out _)!.Trim());
        Assert.Equal("MIT", LicenceDetector.FromTextFile(Save(RepositoryFiles.Text("LICENSE"))));
        Assert.Equal(["a", "b"], BoundedFileReader.ReadLines(Save("a\nb\n")));
        var list = File.ReadAllBytes(Save($"{new string('a', 64)}  a.bin\n{new string('b', 64)}  b.bin\n"));
        Assert.Equal(["a.bin", "b.bin"], ChecksumListParser.Parse("SHA256SUMS", list).Select(one => one.Path));
    }
}
