using WeightSwarm.Core.Common.Names;
using WeightSwarm.Import.Anywhere.Searching;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>A printed command selects exactly the files that survive.</summary>
public sealed class SelectionPatternsTests
{
    [Fact]
    public void Compress_Cache_UsesTypesAndFolders() => Assert.Equal(
        "/*.gguf /config.json vae/**",
        string.Join(' ', SelectionPatterns.Compress(
            ["a.gguf", "b.gguf", "config.json", "vae/a/b.bin"], ["tokenizer.json", "onnx"])));

    [Fact]
    public void Compress_ThousandsOfFilesWithAGap_IsShortAndExact()
    {
        var paths = Enumerable.Range(1000, 5000).Select(number => $"data/{number}.json").ToList();
        var wanted = paths.FindAll(path => path != "data/2345.json");

        var globs = SelectionPatterns.Compress(wanted, ["data/2345.json"])
            .Select(text => FileGlob.ParseArgument(text)!).ToList();

        Assert.InRange(globs.Count, 1, 40);
        Assert.Equal(wanted, paths.FindAll(path => globs.Exists(glob => glob.Matches(path))));
    }
}
