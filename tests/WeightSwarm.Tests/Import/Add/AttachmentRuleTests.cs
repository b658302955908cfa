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

    [Theory]
    [InlineData("pytorch_model.bin:1800 tf_model.h5:900 flax_model.msgpack:900", "model.safetensors:900", false)]
    [InlineData(
        "pytorch_model-00001-of-00002.bin:450",
        "model.safetensors:900 pytorch_model-00002-of-00002.bin:450", false)]
    [InlineData(
        "consolidated.safetensors:900",
        "model-00001-of-00002.safetensors:450 model-00002-of-00002.safetensors:450", false)]
    [InlineData("original/consolidated.00.pth:900 onnx/decoder.onnx_data:1800", "model.safetensors:900", false)]
    [InlineData("model.fp16.safetensors:450 m-Q4_K_M.gguf:250", "model.safetensors:900", false)]
    [InlineData("vae/diffusion_pytorch_model.fp16.bin:450", "vae/diffusion_pytorch_model.safetensors:900", false)]
    [InlineData("x.ckpt:900", "x.safetensors:900", false)]
    [InlineData("model.safetensors:900", "pytorch_model.bin:900", false)]
    [InlineData("model.safetensors:900", "mmproj-F16.gguf:800 projector.bin:800 adapter_model.bin:800", true)]
    [InlineData("model.safetensors:900", "m-Q8_0.gguf:500 model.fp16.safetensors:450 onnx/model.onnx:900", true)]
    [InlineData("pytorch_model.bin:900", "model.safetensors:9", true)]
    [InlineData("pytorch_model.bin:900", "model-00001-of-00002.safetensors:450", true)]
    [InlineData(
        "model-00001-of-00002.safetensors:450",
        "model-00002-of-00002.safetensors:450 pytorch_model.bin:900", true)]
    [InlineData("consolidated.01.pth:900", "consolidated.00.pth:900", true)]
    [InlineData("unet/diffusion_pytorch_model.bin:900", "vae/diffusion_pytorch_model.safetensors:900", true)]
    [InlineData("x.ckpt:900 y.ckpt:900", "x.safetensors:900", true)]
    [InlineData("v1.4.ckpt:900", "v1.5.safetensors:900", true)]
    [InlineData("model-1000.safetensors:900", "model.safetensors:900", true)]
    [InlineData("m-Q4_K_M.gguf:500", "m-Q8_0.gguf:900", true)]
    public void RemovedWeights_AreLost_UnlessAnotherFormatRemains(string removed, string kept, bool areLost) =>
        Assert.Equal(areLost, AttachmentRule.LosesWeights(CommitFile.From(Parse(kept)), Parse($"{removed} {kept}")));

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
