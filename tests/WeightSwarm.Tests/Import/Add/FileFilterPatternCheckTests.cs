using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Add;

public sealed class FileFilterPatternCheckTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public FileFilterPatternCheckTests()
    {
        foreach (var name in new[] { "a.gguf", "b.gguf", "README.md", ".env", "old/c.bin" }) _folder.Write(name, [1]);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Run_EffectivePatterns_GiveNoWarning() => Assert.Empty(Run([".env"], ["*.bin", "b.gguf"]));

    [Fact]
    public void Run_UnmatchedPatterns_GiveAWarningEach()
    {
        var notes = Run([".netrc"], ["*.safetensor"]);
        Assert.Equal(2, notes.Length);
        Assert.Contains("--exclude '*.safetensor'", notes[0], StringComparison.Ordinal);
        Assert.Contains("--include '.netrc'", notes[1], StringComparison.Ordinal);
    }

    [Fact]
    public void Run_IncludeUsedAsAnAllowList_IsRejected()
    {
        var error = Assert.Throws<CommandException>(() => Run(["*.gguf"], []));
        Assert.Contains("--exclude GLOB", error.Message, StringComparison.Ordinal);
    }

    private string[] Run(string[] include, string[] exclude)
    {
        var request = new AddModelRequest(_folder.Root, new() { Exclude = exclude, Include = include });
        return [.. FileFilterPatternCheck.Run(
            request, ModelFolderScanner.Run(_folder.Root, new ModelFileFilter(include, exclude)))];
    }
}
