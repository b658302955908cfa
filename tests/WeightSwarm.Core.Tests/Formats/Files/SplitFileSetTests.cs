using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

public class SplitFileSetTests
{
    [Theory]
    [InlineData("d/X.gguf.part1of2", "d/X.gguf", 1, 2)]
    [InlineData("X.Q8_0.gguf-split-a", "X.Q8_0.gguf", 0, 0)]
    [InlineData("X.safetensors.001", "X.safetensors", 1, 0)]
    [InlineData("X.gguf.partab", "X.gguf", 1, 0)]
    [InlineData("X.gguf.part-03-of-10", "X.gguf", 3, 10)]
    [InlineData("X.zip.002", "X.zip", 2, 0)]
    [InlineData("X.gguf.ab", "X.gguf", 1, 0)]
    public void Parse_PartName_ReturnsOriginalPathAndNumber(string path, string originalPath, int number, int total)
    {
        var name = SplitFilePartName.Parse(path)!;
        Assert.Equal((originalPath, number, total), (name.OriginalPath, name.Number, name.Total));
        Assert.Equal(path, name.GetSiblingPath(number));
    }

    [Theory]
    [InlineData("model.part1.bin")]
    [InlineData("consolidated.00.pth")]
    [InlineData("model.safetensors.part")]
    [InlineData("model.safetensors.partial")]
    [InlineData("libc.so.10")]
    [InlineData("notes.001")]
    [InlineData("model.gguf")]
    [InlineData("")]
    public void Parse_OtherName_ReturnsNull(string path) => Assert.Null(SplitFilePartName.Parse(path));

    [Fact]
    public void FromPaths_WithTotal_ListsMissingParts()
    {
        var split = Assert.Single(SplitFileSet.FromPaths(["X.gguf.part3of4", "X.gguf.part1of4", "a.gguf"]));
        Assert.Equal(["X.gguf.part1of4", "X.gguf.part3of4"], split.Parts.AsEnumerable());
        Assert.Equal(["X.gguf.part2of4", "X.gguf.part4of4"], split.Missing.AsEnumerable());
        Assert.Null(split.NextPath);
    }

    [Fact]
    public void FromPaths_WithoutTotal_ListsGapsAndNextPath()
    {
        var split = Assert.Single(SplitFileSet.FromPaths(["X.gguf-split-b", "X.gguf-split-d"]));
        Assert.Equal(["X.gguf-split-a", "X.gguf-split-c"], split.Missing.AsEnumerable());
        Assert.Equal("X.gguf-split-e", split.NextPath);
    }
}
