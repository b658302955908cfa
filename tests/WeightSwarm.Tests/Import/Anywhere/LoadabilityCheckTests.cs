using WeightSwarm.Import.Anywhere.Searching;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>Part of a commit is said to load only if every absent path is known to be dispensable.</summary>
public sealed class LoadabilityCheckTests
{
    private const string Cache = "config.json model.safetensors", Index = "model.safetensors.index.json";
    private const string First = "model-00001-of-00002.safetensors", Second = "model-00002-of-00002.safetensors";
    private const string Pipeline = "model_index.json unet/config.json unet/diffusion_pytorch_model.fp16.safetensors";

    [Theory]
    [InlineData(Loadability.Yes, Cache, "assets figures coreml runs eval_results.json")]
    [InlineData(Loadability.Yes, $"{Cache} tokenizer.json", "tokenizer.model.v3 params.json consolidated.safetensors")]
    [InlineData(Loadability.Yes, "m-3.1-Q4_K_M.gguf", "m.imatrix BF16 m-3.1-Q8_0 m-3.1-fp16.gguf config.json")]
    [InlineData(Loadability.Yes, Pipeline, "v1-5.ckpt unet/diffusion_pytorch_model.safetensors unet/model.onnx")]
    [InlineData(Loadability.No, Pipeline, "vae")]
    [InlineData(Loadability.No, $"{Pipeline} vae/config.json", "vae/diffusion_pytorch_model.safetensors")]
    [InlineData(Loadability.Unknown, "config.json onnx/model.onnx", "model.safetensors")]
    [InlineData(Loadability.Yes, Cache, "README.md .gitattributes LICENSE logo.png")]
    [InlineData(Loadability.Yes, Cache, "pytorch_model.bin tf_model.h5 onnx original")]
    [InlineData(Loadability.Yes, "m-Q4_K_M.gguf", "m-Q8_0-00001-of-00002.gguf m-Q8_0-00002-of-00002.gguf")]
    [InlineData(Loadability.No, "m-Q8_0-00001-of-00002.gguf", "m-Q8_0-00002-of-00002.gguf")]
    [InlineData(Loadability.No, First, Second)]
    [InlineData(Loadability.No, $"{First} {Second}", Index)]
    [InlineData(Loadability.No, $"pytorch_model.bin {Index}", $"{First} {Second}")]
    [InlineData(Loadability.No, "part1.safetensors", "part2.safetensors")]
    [InlineData(Loadability.No, "config.json", "model.safetensors")]
    [InlineData(Loadability.No, "model.safetensors", "config.json")]
    [InlineData(Loadability.No, Cache, "tokenizer.json")]
    [InlineData(Loadability.No, Cache, "modeling_m.py")]
    [InlineData(Loadability.Unknown, Cache, "1_Pooling")]
    [InlineData(Loadability.Unknown, Cache, "chat_template.jinja")]
    [InlineData(Loadability.Unknown, "m-Q4_K_M.gguf", "mmproj-F16.gguf")]
    [InlineData(Loadability.Unknown, "m-Q4_K_M.gguf", "encoder-Q8_0.gguf")]
    public void Judge_Model_DependsOnWhatIsAbsent(Loadability expected, string present, string absent) =>
        Assert.Equal(expected, new LoadabilityCheck(present.Split(' '), absent.Split(' '), isDataset: false).Judge());

    [Fact]
    public void Judge_DatasetWithoutAnImage_IsUnknown() =>
        Assert.Equal(Loadability.Unknown, new LoadabilityCheck(["a.zip"], ["b.png"], isDataset: true).Judge());
}
