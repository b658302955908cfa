using System.Globalization;
using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;

namespace WeightSwarm.Tests.Import.Add;

public sealed class AttachmentRuleTests
{
    // Each file is PATH:MEGABYTES, and files of the same size have the same contents.
    [Theory]
    [InlineData("m.safetensors:900 README.md:1", "m.safetensors:900 README.md:2 tokenizer.json:33", true, false)]
    [InlineData("m.safetensors:900", "m.safetensors:900 demo.mp4:70", false, false)]
    [InlineData("m.safetensors:900", "m.safetensors:900 adapter_model.safetensors:1", false, false)]
    [InlineData("m.safetensors:900 projector.safetensors:1", "projector.safetensors:1 README.md:1", true, true)]
    [InlineData("a.gguf:900 b.gguf:800", "a.gguf:901", false, false)]
    [InlineData("m.safetensors:900", "README.md:1", false, true)]
    [InlineData("a.parquet:900", "a.parquet:900 README.md:1", true, false)]
    [InlineData("a.parquet:50", "a.parquet:51", false, false)]
    [InlineData("a.dat:90 b.dat:90 c.dat:1", "a.dat:90 b.dat:90 d.dat:1", false, false)]
    public void Commit_IsAttached_OnlyWithoutNewWeights(string torrent, string commit, bool isAllowed, bool onlyRemoves)
    {
        var files = CommitFile.From(Parse(commit));

        Assert.Equal(isAllowed, AttachmentRule.Allows(files, isWhole: true, Parse(torrent)));
        Assert.Equal(onlyRemoves, AttachmentRule.OnlyRemovesWeights(files, Parse(torrent)));
    }

    [Fact]
    public void Selection_OfFewerWeights_IsAModelOfItsOwn() => Assert.False(
        AttachmentRule.Allows(CommitFile.From(Parse("a.gguf:900")), isWhole: false, Parse("a.gguf:900 b.gguf:800")));

    private static List<ManifestFile> Parse(string files) =>
    [
        .. files.Split(' ').Select(file => file.Split(':')).Select(parts => new ManifestFile(
            parts[0], long.Parse(parts[1], CultureInfo.InvariantCulture) * 1_000_000,
            Hash256.Compute(Encoding.ASCII.GetBytes(parts[1])), default)),
    ];
}
