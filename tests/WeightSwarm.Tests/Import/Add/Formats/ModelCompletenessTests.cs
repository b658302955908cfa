using System.Text;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Formats;

namespace WeightSwarm.Tests.Import.Add.Formats;

public sealed class ModelCompletenessTests
{
    private const string Pipeline = """
        {"_class_name": "P", "_ignore_files": ["x"], "safety_checker": [null, null], "requires_safety_checker": false,
         "scheduler": ["diffusers", "S"], "unet": ["diffusers", "U"], "vae": ["diffusers", "V"]}
        """;

    [Theory]
    [InlineData("consolidated.00.pth", "consolidated.01.pth params.json", "consolidated.01.pth params.json")]
    [InlineData("a.safetensors", "b.safetensors vae/a.safetensors", "b.safetensors vae/a.safetensors")]
    [InlineData("params.json", "consolidated.00.pth", "consolidated.00.pth")]
    [InlineData("m-Q4.gguf", "m-Q8.gguf README.md", "")]
    [InlineData("model.safetensors", "model.fp16.safetensors pytorch_model.bin original/m.safetensors all.tar", "")]
    public void ChecksumList_RequiresWhatTheModelNeeds(string present, string absent, string missing)
    {
        var list = string.Concat($"{present} {absent}".Split(' ').Select(path => $"{new string('a', 32)}  {path}\n"));

        AssertMissing(missing, present, ("checklist.chk", list));
    }

    [Theory]
    [InlineData("m-00000-of-00005.bin m-00001-of-00005.bin", "")]
    [InlineData("m-00000-of-00005.bin", "m-00001-of-00005.bin")]
    [InlineData("m-00000-of-00005.bin m-00001-of-00005.bin n-00001-of-00002.gguf", "n-00002-of-00002.gguf")]
    public void Index_OverridesTheNumbersInItsShardsNames(string present, string missing) => AssertMissing(
        missing, present,
        ("m.bin.index.json", """{"weight_map": {"a": "m-00000-of-00005.bin", "b": "m-00001-of-00005.bin"}}"""));

    [Theory]
    [InlineData("scheduler/scheduler_config.json unet/m.safetensors vae/m.bin", "")]
    [InlineData("unet/m.safetensors vae/config.json", "scheduler vae/*.safetensors")]
    [InlineData("single-file.safetensors", "")]
    public void Pipeline_NeedsItsComponents(string present, string missing) =>
        AssertMissing(missing, present, ("model_index.json", Pipeline));

    [Theory]
    [InlineData("7B/consolidated.02.pth 7B/consolidated.00.pth", "7B/consolidated.01.pth")]
    [InlineData("w/__0_0.distcp", "w/.metadata")]
    [InlineData("w/__0_0.distcp w/.metadata ._m-00001-of-00002.safetensors", "")]
    public void FileNames_ImplyOtherFiles(string present, string missing) => AssertMissing(missing, present);

    [Theory]
    [InlineData("model.safetensors original/consolidated.00.pth original/params.json", "original/** 2")]
    [InlineData("model.safetensors pytorch_model.bin tf_model.h5", "tf_model* 1, *pytorch_model*.bin* 1")]
    [InlineData("pytorch_model.bin tf_model.h5", "tf_model* 1")]
    [InlineData("a/model.safetensors a/pytorch_model.bin b/pytorch_model.bin", "")]
    [InlineData("original/consolidated.00.pth m-Q4.gguf m-Q8.gguf", "")]
    public void DuplicateFormat_IsReportedOnlyWhileAnotherRemains(string paths, string expected)
    {
        var found = DuplicateFormatFinder.Find(paths.Split(' ').Select(path => (path, 1L)));

        Assert.Equal(expected, string.Join(", ", found.Select(format => $"{format.Pattern} {format.Bytes}")));
    }

    private static void AssertMissing(string missing, string present, params (string Path, string Text)[] texts)
    {
        var result = ModelInspectionResult.Combine(
        [
            .. present.Split(' ').Select(path => ModelInspector.InspectRemote(path, 1)),
            .. texts.Select(f => ModelInspector.InspectRemote(f.Path, f.Text.Length, Encoding.UTF8.GetBytes(f.Text))),
        ]);
        Assert.Equal(missing, string.Join(' ', result.MissingShards));
        Assert.Equal(
            result.MissingShards.Length, result.WeightMetadata.ShardsExpected - result.WeightMetadata.ShardsPresent);
    }
}
