using System.Text.RegularExpressions;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Formats.Metadata;

/// <summary>Finds, by their conventional names, files that repeat a model's weights in another format.</summary>
public static partial class DuplicateFormatFinder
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

    /// <summary>Whether the kept files have all the removed weights, as complete safetensors or PyTorch sets.</summary>
    /// <remarks>Stricter than <see cref="Find"/>, whose suggestions the user reviews.</remarks>
    public static bool AreDuplicates(
        IEnumerable<(string Path, long Bytes)> removed, IEnumerable<(string Path, long Bytes)> kept)
    {
        var sets = kept.ToLookup(file => GetSet(file.Path));
        var sizes = sets.Where(set => set.Key.Format is ".safetensors" or ".bin" or ".ckpt" or ".pt" or ".pth")
            .Where(set => WeightShardFileInventory.FromPaths(set.Select(file => file.Path)).MissingCount == 0)
            .ToLookup(set => set.Key.Name, set => set.Sum(file => file.Bytes));
        foreach (var set in removed.GroupBy(file => GetSet(file.Path)))
        {
            // Loaders would pick the remaining shards of these formats, and fail.
            if (set.Key.Format is ".safetensors" or ".pth" && sets.Contains(set.Key)) return false;
            List<string> names = [set.Key.Name, VariantRegex().Replace(set.Key.Name, "")];
            if (ExportRegex().Match(set.First().Path) is { Success: true } export)
                names.AddRange([$"{export.Groups["folder"]}model", $"{export.Groups["folder"]}diffusion_model"]);
            // Half precision halves the size. Anything much smaller is a remnant.
            var minBytes = set.Sum(file => file.Bytes) / 3;
            if (!names.Exists(name => sizes[name].Any(bytes => bytes >= minBytes))) return false;
        }
        return true;
    }

    private static (string Name, string Format) GetSet(string path) =>
        (FormatAndShardRegex().Replace(path, ""), ModelFileNames.GetExtension(path));

    [GeneratedRegex(
        @"(pytorch|tf|flax|rust)_(?=model[^/]*$)|-[0-9]{5,6}-of-[0-9]{5,6}|(?<=consolidated)\.[0-9]+|" +
        @"\.safetensors|\.\w+$")]
    private static partial Regex FormatAndShardRegex();

    [GeneratedRegex(@"\.(fp16|bf16|fp32|non_ema)$")]
    private static partial Regex VariantRegex();

    // Conversions for other programs are named freely, and repeat the default weights of their folder.
    [GeneratedRegex(
        "^(original|metal|coreml|openvino|onnx|gguf)/|" +
        @"^(?<folder>.*/)?(consolidated|openvino_|[^/]*\.(gguf|onnx|tflite|nemo))[^/]*$")]
    private static partial Regex ExportRegex();
}
