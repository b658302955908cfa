using System.Diagnostics;
using System.Text;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

public class WeightShardIndexParserTests(ITestOutputHelper output)
{
    [Fact]
    public void Parse_CountsTensorsByFile()
    {
        foreach (var chunk in (int[])[1, 50, 10_000])
        {
            var parser = ParserFeeder.Run(new WeightShardIndexParser("i"), WeightBytes.Index(5, 2), chunk);
            Assert.Null(parser.Error);
            Assert.Equal(
                [new("model-00001-of-00002.safetensors", 3), new("model-00002-of-00002.safetensors", 2)],
                parser.Shards.AsEnumerable());
        }
    }

    /// <summary>
    /// An index the size of Kimi-K3's (60 MB, 500,000 tensors). The budget is 200 MB; the parser needs far less.
    /// </summary>
    [Fact]
    public void Parse_LargestKnownIndex_AllocatesLittle()
    {
        var file = WeightBytes.Index(
            500_000, 163, "language_model.model.layers.12.block_sparse_moe.experts.gate_proj.scale.");
        Assert.InRange(file.Length, 60_000_000, 80_000_000);
        var parser = new WeightShardIndexParser("i");
        var before = GC.GetAllocatedBytesForCurrentThread();
        var watch = Stopwatch.StartNew();
        ParserFeeder.Run(parser, file, 256 << 10);
        output.WriteLine($"{file.Length} bytes in {watch.ElapsedMilliseconds} ms; " +
            $"{GC.GetAllocatedBytesForCurrentThread() - before} bytes allocated");
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 << 20);
        Assert.Null(parser.Error);
        Assert.Equal((163, 500_000), (parser.Shards.Length, parser.Shards.Sum(s => s.Tensors)));
    }

    [Theory]
    [InlineData("[]", "is not a JSON object")]
    [InlineData("{}", "has no 'weight_map'")]
    [InlineData("{\"weight_map\":[]}", "is not an object")]
    [InlineData("{\"weight_map\":{\"a\":1}}", "is not a file name")]
    [InlineData("{\"weight_map\":{\"a\":\"../x\"}}", "has the segment '..'")]
    [InlineData("{\"weight_map\":{\"a\":\"/x\"}}", "is absolute")]
    [InlineData("{\"weight_map\":{},\"weight_map\":{}}", "appears twice")]
    [InlineData("{\"weight_map\":{\"a\":\"x\"}", "it is not valid JSON")]
    [InlineData("", "it is not valid JSON")]
    public void Parse_InvalidIndex_ReportsReason(string text, string expected)
    {
        var error = ParserFeeder.GetError(() => new WeightShardIndexParser("i"), Encoding.UTF8.GetBytes(text));
        Assert.Contains(expected, error!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Parse_TooManyFiles_Fails() => Assert.Contains("more than 10000 files",
        ParserFeeder.Run(new WeightShardIndexParser("i"), WeightBytes.Index(10_001, 10_001)).Error!.Message,
        StringComparison.Ordinal);
}
