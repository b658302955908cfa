using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Tests.Formats.Files;

namespace WeightSwarm.Tests.Import.Add.Formats;

/// <summary>A file split by size is inspected as if it were joined.</summary>
public sealed class SplitFileInspectionTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly byte[] _original = GgufWriter.Small(3, false);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("m.gguf.part1of3", "m.gguf.part2of3", "m.gguf.part3of3")]
    [InlineData("m.gguf-split-a", "m.gguf-split-b", "m.gguf-split-c")]
    [InlineData("m.gguf.001", "m.gguf.002", "m.gguf.003")]
    public void Inspect_AllParts_ReportsMetadataOfTheJoinedFile(params string[] names)
    {
        WriteSplit(names);
        var facts = Inspect();
        Assert.Empty(facts.Errors);
        Assert.Equal((515, 3, 3, "llama"), (facts.WeightMetadata.Parameters, facts.WeightMetadata.ShardsPresent,
            facts.WeightMetadata.ShardsExpected, facts.WeightMetadata.Architecture));
        Assert.Equal([ModelSafetyLabels.SafeFormatsOnly], facts.WeightMetadata.Hazards.AsEnumerable());
    }

    [Theory]
    [InlineData("m.gguf.part2of3", "m.gguf.part1of3", "m.gguf.part2of3", "m.gguf.part3of3")]
    [InlineData("m.gguf-split-b", "m.gguf-split-a", "m.gguf-split-b", "m.gguf-split-c")]
    // Only the joined file's header shows that there is a third piece.
    [InlineData("m.gguf-split-c", "m.gguf-split-a", "m.gguf-split-b", "m.gguf-split-c")]
    public void Inspect_MissingPart_IsReportedByName(string missing, params string[] names)
    {
        WriteSplit(names);
        File.Delete(_folder.Path(missing));
        var facts = Inspect();
        Assert.Empty(facts.Errors);
        Assert.Equal([missing], facts.WeightMetadata.Missing.AsEnumerable());
        Assert.Equal((2, 3), (facts.WeightMetadata.ShardsPresent, facts.WeightMetadata.ShardsExpected));
    }

    [Fact]
    public void Inspect_TruncatedPart_ReportsErrorInThatPart()
    {
        WriteSplit("m.gguf.001", "m.gguf.002", "m.gguf.003");
        _folder.Write("m.gguf.002", new byte[5]);
        Assert.Equal("m.gguf.002", Assert.Single(Inspect().Errors).File);
    }

    private void WriteSplit(params string[] names)
    {
        var size = (_original.Length + names.Length - 1) / names.Length;
        foreach (var (name, piece) in names.Zip(_original.Chunk(size))) _folder.Write(name, piece);
    }

    private ModelInspectionResult Inspect() => ModelInspector.Inspect(ModelFolderScanner.Run(_folder.Root));
}
