using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

public class WeightShardFileInventoryTests
{
    [Theory]
    [InlineData("model-00001-of-00163.safetensors", 1, 163)]
    [InlineData("model-00007-of-000163.safetensors", 7, 163)]
    [InlineData("a/b/pytorch_model_000002-of-000003.bin", 2, 3)]
    [InlineData("llama-q4-00002-of-00002.gguf", 2, 2)]
    [InlineData("model-00001-of-00002.fp16.safetensors", 1, 2)]
    [InlineData("variables/variables.data-00000-of-00001", 0, 1)]
    public void Parse_ShardName_ReturnsNumberAndTotal(string path, int number, int total)
    {
        var name = ShardFileName.Parse(path);
        Assert.Equal((number, total, path), (name!.Number, name.Total, name.GetSiblingPath(number)));
    }

    [Theory]
    [InlineData("model.safetensors")]
    [InlineData("model-0001-of-0002.safetensors")]
    [InlineData("model-0000001-of-0000002.safetensors")]
    [InlineData("model00001-of-00002.safetensors")]
    [InlineData("00001-of-00002.safetensors")]
    [InlineData("model-00001-of-00002")]
    [InlineData("model-00001-of-00002.d/x")]
    [InlineData("-of-00002.gguf")]
    [InlineData("")]
    public void Parse_OtherName_ReturnsNull(string path) => Assert.Null(ShardFileName.Parse(path));

    [Fact]
    public void FromPaths_ListsMissingShards()
    {
        var sets = WeightShardFileInventory.FromPaths(
        [
            "d/m-00001-of-000004.safetensors", "d/m-00004-of-000004.safetensors", "d/x.safetensors",
            "e/m-00002-of-00002.gguf",
        ]);
        Assert.Equal(3, sets.Present.Length);
        Assert.Equal(["d/m-00002-of-000004.safetensors", "d/m-00003-of-000004.safetensors", "e/m-00001-of-00002.gguf"],
            sets.Missing.AsEnumerable());
        Assert.Equal(3, sets.MissingCount);
    }

    [Fact]
    public void FromPaths_ZeroBasedShards_AcceptsCountOrLastIndexAsTotal()
    {
        Assert.Empty(
            WeightShardFileInventory.FromPaths(["m-00000-of-00002.safetensors", "m-00001-of-00002.safetensors"])
                .Missing);
        Assert.Empty(WeightShardFileInventory.FromPaths(
            ["m-00000-of-00002.safetensors", "m-00001-of-00002.safetensors", "m-00002-of-00002.safetensors"]).Missing);
        Assert.Equal(
            ["m-00001-of-00002.safetensors"],
            WeightShardFileInventory.FromPaths(["m-00000-of-00002.safetensors"]).Missing.AsEnumerable());
    }

    [Fact]
    public void FromPaths_SplitFileParts_CountAsShards()
    {
        var sets = WeightShardFileInventory.FromPaths(["X.gguf.part1of3", "X.gguf.part2of3"]);
        Assert.Equal(2, sets.Present.Length);
        Assert.Equal((1, "X.gguf.part3of3"), (sets.MissingCount, Assert.Single(sets.Missing)));
    }

    [Fact]
    public void FromPaths_RepeatedNumber_IsDuplicate() => Assert.Equal(["m-000001-of-00001.bin"],
        WeightShardFileInventory.FromPaths(["m-00001-of-00001.bin", "m-000001-of-00001.bin"])
            .Duplicates.AsEnumerable());

    [Fact]
    public void FromPaths_HugeTotal_ListsSomeAndCountsAll()
    {
        var sets = WeightShardFileInventory.FromPaths(["m-000001-of-999999.bin"]);
        Assert.Equal((999_998, WeightShardFileInventory.MaxNamed), (sets.MissingCount, sets.Missing.Length));
    }
}
