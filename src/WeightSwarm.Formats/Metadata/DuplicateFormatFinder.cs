using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Metadata;

/// <summary>Finds, by their conventional names, files that repeat a model's weights in another format.</summary>
public static class DuplicateFormatFinder
{
    // Least widely used first, because a format is a duplicate only while another remains.
    private static readonly string[] _patterns =
    [
        "original/**", "metal/**", "coreml/**", "openvino/**", "onnx/**", "rust_model.ot", "*flax_model*", "tf_model*",
        "*.tflite", "*.onnx*", "*.gguf", "*.nemo", "consolidated*", "*.non_ema.*", "*.fp16*", "*pytorch_model*.bin*",
    ];

    /// <summary>Returns exclude patterns for <see cref="ModelFileFilter"/>, with the bytes that each saves.</summary>
    public static IEnumerable<(string Pattern, long Bytes)> Find(IEnumerable<(string Path, long Bytes)> files)
    {
        foreach (var pattern in _patterns)
        {
            var filter = new ModelFileFilter([], [pattern]);
            var matches = files.ToLookup(file => filter.IsExcluded(file.Path));
            var weights = matches[true].Select(file => file.Path).Where(ModelFileNames.IsWeightsName).ToList();
            if (weights.Count == 0) continue;
            var kept = matches[false].Select(file => file.Path).Where(IsMainWeights).ToLookup(ModelPath.GetFolder);
            if (!weights.All(path => kept.Contains(pattern.Contains('/') ? "" : ModelPath.GetFolder(path)))) continue;
            yield return (pattern, matches[true].Sum(file => file.Bytes));
            files = matches[false];
        }
    }

    private static bool IsMainWeights(string path) =>
        ModelFileNames.GetExtension(path) is ".safetensors" or ".bin"
        && ModelPath.GetFileName(path).Split('.', '-')[0] is "model" or "pytorch_model" or "diffusion_pytorch_model";
}
