using System.Text;
using WeightSwarm.Import.Add;

namespace WeightSwarm.Tests.Import.Add;

public sealed class HubCommitFileListTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("b/c", 2)]
    [InlineData("a", 1)]
    [InlineData("b/", null)]
    [InlineData("", null)]
    public void FileList_IsDeduplicated_AndIgnoredIfDamaged(string second, int? files)
    {
        var commit = new string('a', 40);
        _folder.Write(
            $".cache/huggingface/trees/{commit}.json",
            Encoding.UTF8.GetBytes($$"""{"files": {"a": { }, "{{second}}": { } } }"""));

        Assert.Equal(files, HubCommitFileList.Load(_folder.Root, commit)?.Files.Length);
    }
}
