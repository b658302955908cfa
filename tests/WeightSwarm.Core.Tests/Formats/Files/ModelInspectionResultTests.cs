using System.Collections.Immutable;
using System.Text;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

public class ModelInspectionResultTests
{
    [Fact]
    public void ShardedModel_SumsItsShards()
    {
        var result = ModelInspectionResult.Combine(
        [
            CreateConfigFinding("config.json", "LlamaForCausalLM"),
            CreateTensorFinding("model-00001-of-00003.safetensors", 100),
            CreateTensorFinding("model-00003-of-00003.safetensors", 50),
        ]);
        Assert.Equal((150, "LlamaForCausalLM", 2, 3),
            (result.WeightMetadata.Parameters, result.WeightMetadata.Architecture, result.WeightMetadata.ShardsPresent,
                result.WeightMetadata.ShardsExpected));
        Assert.Equal(["model-00002-of-00003.safetensors"], result.MissingShards.AsEnumerable());
        Assert.Equal([ModelSafetyLabels.SafeFormatsOnly], result.WeightMetadata.Hazards.AsEnumerable());
        Assert.Equal([new TensorDtypeCount("BF16", 150, 300)], result.WeightMetadata.Dtypes.AsEnumerable());
    }

    [Fact]
    public void SameWeightsInSeveralFormats_AreCountedOnce()
    {
        Assert.Equal(100, CountParameters(
            CreateTensorFinding("model.safetensors", 100), CreateTensorFinding("model.fp16.safetensors", 100),
            CreateTensorFinding("original/consolidated.safetensors", 100), CreateTensorFinding("m-q4.gguf", 100)));
        Assert.Equal(90, CountParameters(
            CreateTensorFinding("consolidated.00.safetensors", 40),
            CreateTensorFinding("consolidated.01.safetensors", 50)));
        Assert.Equal(120, CountParameters(
            CreateTensorFinding("unet/diffusion.safetensors", 70),
            CreateTensorFinding("vae/diffusion.safetensors", 50)));
        Assert.Equal(100, CountParameters(
            CreateTensorFinding("Q4/m-00001-of-00002.gguf", 60), CreateTensorFinding("Q4/m-00002-of-00002.gguf", 40),
            CreateTensorFinding("Q8/m.gguf", 99)));
        Assert.Equal(100, CountParameters(
            CreateTensorFinding("model.fp16.safetensors", 100), CreateTensorFinding("model.fp32.safetensors", 100)));
        Assert.Equal(120, CountParameters(
            new FileInspectionResult { Path = "model_index.json", Kind = ModelFileKind.Config },
            CreateTensorFinding("all.safetensors", 120),
            CreateTensorFinding("unet/diffusion.safetensors", 70),
            CreateTensorFinding("vae/diffusion.safetensors", 50)));
        Assert.Equal(7, CountParameters(CreateTensorFinding("original/consolidated.safetensors", 7)));
    }

    [Fact]
    public void ShardIndex_GroupsShards_AndReportsMissingOnes()
    {
        var index = new FileInspectionResult
        {
            Path = "model.safetensors.index.json",
            Kind = ModelFileKind.ShardIndex,
            Shards = [new("a.safetensors", 1), new("b.safetensors", 2), new("gone.safetensors", 1)],
        };
        var result = ModelInspectionResult.Combine(
            [index, CreateTensorFinding("a.safetensors", 10), CreateTensorFinding("b.safetensors", 20)]);
        Assert.Equal((30, 2, 3), (result.WeightMetadata.Parameters, result.WeightMetadata.ShardsPresent,
            result.WeightMetadata.ShardsExpected));
        Assert.Equal(["gone.safetensors"], result.MissingShards.AsEnumerable());
        Assert.Equal(["'b.safetensors' has 1 tensor, but the index lists 2"], result.Notes.AsEnumerable());
    }

    [Fact]
    public void ShardIndex_OfOmittedFormat_ReportsNoMissingShards()
    {
        var index = new FileInspectionResult
        {
            Path = "pytorch_model.bin.index.json",
            Kind = ModelFileKind.ShardIndex,
            Shards = [new("pytorch_model-00001-of-00002.bin", 1), new("pytorch_model-00002-of-00002.bin", 1)],
        };
        Assert.Empty(
            ModelInspectionResult.Combine([index, CreateTensorFinding("model.safetensors", 10)]).MissingShards);
        Assert.Empty(
            ModelInspectionResult.Combine([index, CreateTensorFinding("original/consolidated.safetensors", 10)])
                .MissingShards);
        Assert.Equal(2, ModelInspectionResult.Combine([index]).MissingShards.Length);
        Assert.Equal(
            2, ModelInspectionResult.Combine([index, CreateTensorFinding("training_args.bin", 0)])
                .MissingShards.Length);
        Assert.Equal(
            2, ModelInspectionResult.Combine([index, CreateTensorFinding("vae/model.safetensors", 10)])
                .MissingShards.Length);
        Assert.Single(ModelInspectionResult.Combine(
            [index, CreateTensorFinding("pytorch_model-00001-of-00002.bin", 0),
                CreateTensorFinding("model.safetensors", 10)]).MissingShards);
    }

    [Fact]
    public void RenamedGgufShards_AreCountedBySplitCount()
    {
        var (first, second) = (CreateTensorFinding("a.gguf", 5) with { Splits = 2 },
            CreateTensorFinding("b.gguf", 5) with { Splits = 2 });
        Assert.Equal(2, ModelInspectionResult.Combine([first]).WeightMetadata.ShardsExpected);
        Assert.Equal(2, ModelInspectionResult.Combine([first, second]).WeightMetadata.ShardsExpected);
        Assert.Equal(
            4, ModelInspectionResult.Combine([first, second, second with { Path = "c.gguf" }])
                .WeightMetadata.ShardsExpected);
    }

    [Fact]
    public void RequiredFile_IsCheckedForPresenceAndLength()
    {
        var model = new FileInspectionResult
        {
            Path = "m.onnx",
            Kind = ModelFileKind.Onnx,
            RequiredFiles = [new("m.onnx_data", 100)]
        };
        var data = new FileInspectionResult
        {
            Path = "m.onnx_data",
            Kind = ModelFileKind.Unknown,
            Bytes = 100,
            Hazards = [new(ModelSafetyLabels.Unknown, "m.onnx_data", "is of no form that is known here")],
        };
        Assert.Equal(["m.onnx_data"], ModelInspectionResult.Combine([model]).WeightMetadata.Missing.AsEnumerable());
        Assert.Equal(
            "m.onnx_data", Assert.Single(ModelInspectionResult.Combine([model, data with { Bytes = 99 }]).Errors)
                .File);
        var complete = ModelInspectionResult.Combine([model, data]);
        Assert.Empty(complete.Errors);
        Assert.Equal((2, 2), (complete.WeightMetadata.ShardsPresent, complete.WeightMetadata.ShardsExpected));
        Assert.Equal([ModelSafetyLabels.SafeFormatsOnly], complete.WeightMetadata.Hazards.AsEnumerable());
    }

    [Fact]
    public void TooManyDtypes_SumsRemainderAsOther()
    {
        var dtypes = Enumerable.Range(0, 20).Select(i => new TensorDtypeCount($"T{i:00}", 100 - i, 1))
            .ToImmutableArray();
        var result = ModelInspectionResult.Combine(
            [CreateTensorFinding("m.safetensors", 0) with { Tensors = new TensorTotals(20, dtypes) }]).WeightMetadata;
        Assert.Equal(ModelWeightMetadata.MaxDtypes, result.Dtypes.Length);
        Assert.Equal((ModelWeightMetadata.OtherDtypes, 13), (result.Dtypes[^1].Dtype, result.Dtypes[^1].Bytes));
        Assert.Equal(result.Parameters, result.Dtypes.Sum(d => d.Parameters));
    }

    [Fact]
    public void HugeParameterCounts_AreCapped()
    {
        var dtypes = Enumerable.Range(0, 20)
            .Select(i => new TensorDtypeCount($"T{i}", 1L << 60, 1L << 60)).ToImmutableArray();
        var file = CreateTensorFinding("m.safetensors", 0) with { Tensors = new TensorTotals(1, dtypes) };
        var result = ModelInspectionResult.Combine([file, file with { Path = "b/m.safetensors" }]).WeightMetadata;
        Assert.Equal(1L << 60, result.Parameters);
        Assert.All(result.Dtypes, d => Assert.InRange(d.Parameters, 0, 1L << 60));
    }

    [Fact]
    public void OnlyPickles_AreCountedAsShards()
    {
        var pickle = new FileInspectionResult
        {
            Path = "pytorch_model.bin",
            Kind = ModelFileKind.Archive,
            Hazards = [new(ModelSafetyLabels.ContainsPickle, "pytorch_model.bin", "is a pickle")],
        };
        var result = ModelInspectionResult.Combine([pickle]).WeightMetadata;
        Assert.Equal((1, 1, 0), (result.ShardsPresent, result.ShardsExpected, result.Parameters));
        Assert.Equal([ModelSafetyLabels.ContainsPickle], result.Hazards.AsEnumerable());
    }

    [Fact]
    public void Config_OfTransformersAndDiffusers_GivesArchitecture()
    {
        Assert.Equal("A", Parse("""{"x":{"architectures":["No"]},"architectures":["A","B"]}""").Architecture);
        Assert.Equal("llama", Parse("""{"model_type":"llama","a":{"model_type":"inner"}}""").Architecture);
        Assert.Equal("FluxPipeline", Parse("""{"_class_name":"FluxPipeline","vae":["diffusers","X"]}""").Architecture);
        Assert.Equal("a??b", Parse("{\"model_type\":\"a\\u0007 b\"}").Architecture);
        Assert.Equal(64, Parse("{\"model_type\":\"" + new string('x', 500) + "\"}").Architecture.Length);
    }

    [Fact]
    public void Config_TopLevelAutoMap_IsDetected()
    {
        Assert.True(Parse("""{"auto_map":{"AutoModel":"modeling_x.XModel"}}""").HasAutoMap);
        Assert.False(Parse("""{"auto_map":{},"other":{"AutoModel":"x"}}""").HasAutoMap);
        Assert.False(Parse("""{"a":{"auto_map":{"AutoModel":"x"}}}""").HasAutoMap);
    }

    private static ModelConfigParser Parse(string text) =>
        ParserFeeder.Run(new ModelConfigParser("c"), Encoding.UTF8.GetBytes(text), 5);

    private static long CountParameters(params FileInspectionResult[] files) =>
        ModelInspectionResult.Combine(files).WeightMetadata.Parameters;

    private static FileInspectionResult CreateConfigFinding(string path, string architecture) =>
        new() { Path = path, Kind = ModelFileKind.Config, Architecture = architecture };

    private static FileInspectionResult CreateTensorFinding(string path, long parameters) => new()
    {
        Path = path,
        Kind = ModelFileClassifier.Classify(path, []),
        Tensors = new TensorTotals(1, [new TensorDtypeCount("BF16", parameters, 2 * parameters)]),
    };
}
