using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// Selects the files whose tensors make up a model when the same weights are present more than once: in another
/// precision, quantisation or program's format.
/// </summary>
internal static class WeightFileSelector
{
    private static readonly string[] _sideFiles =
    [
        "adapter_", "training_args", "optimizer", "scheduler", "rng_state", "scaler", "mmproj", "imatrix", "mtp-",
        "tokenizer", "vocab", "embeddings", "lora",
    ];

    /// <summary>Whether the file only accompanies a model's weights: training state, an adapter, a tokenizer.</summary>
    public static bool IsSideFile(string path) =>
        _sideFiles.Any(start => ModelPath.GetFileName(path).StartsWith(start, StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Returns the weight files to include in a model's tensor totals, so that no weights count twice. Safetensors
    /// files are preferred. Each folder is one component of the model and contributes its largest set of files (such as
    /// model*, consolidated* or *.fp16.*). Folders that conventionally hold alternative formats are used only if there
    /// are no others. Without safetensors, only the largest set of GGUF files counts, since each set is a quantisation
    /// of the entire model.
    /// </summary>
    public static IEnumerable<FileInspectionResult> SelectCountedFiles(IReadOnlyList<FileInspectionResult> files)
    {
        var safetensors = files.Where(f => f.Kind == ModelFileKind.Safetensors).ToList();
        var indexOf = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var index in files)
            foreach (var shard in index.Shards)
                indexOf[shard.File] = index.Path;
        var main = safetensors.Where(f => !IsAlternativeFormatFolder(f.Folder)).ToList();
        if (main.Count > 0) safetensors = main;
        // A pipeline's components are in folders; a top-level file is a single-file version of the same model.
        if (files.Any(f => f.Path == "model_index.json") && safetensors.Exists(f => f.Folder.Length > 0))
            safetensors.RemoveAll(f => f.Folder.Length == 0);
        if (safetensors.Count > 0) return safetensors.GroupBy(f => f.Folder)
                .SelectMany(
                    folder => SelectLargestSet(folder, f => indexOf.GetValueOrDefault(f.Path) ?? GetSetKey(f.Path)));
        return SelectLargestSet(
            files.Where(f => f.Kind == ModelFileKind.Gguf), f => ShardFileName.Parse(f.Path)?.SetKey ?? f.Path);
    }

    /// <summary>Whether a folder (relative, ending in '/') conventionally holds other formats of the weights.</summary>
    public static bool IsAlternativeFormatFolder(string folder) =>
        folder.Split('/')[0] is "original" or "metal" or "onnx" or "openvino";

    private static IEnumerable<FileInspectionResult> SelectLargestSet(
        IEnumerable<FileInspectionResult> files, Func<FileInspectionResult, string> getSetKey) =>
        files.GroupBy(getSetKey).OrderByDescending(set => TensorTotals.Sum(set.Select(f => f.Tensors)).Parameters)
            .ThenByDescending(set => TensorTotals.Sum(set.Select(f => f.Tensors)).Bytes)
            .ThenBy(set => set.Key, StringComparer.Ordinal)
            .FirstOrDefault() ?? Enumerable.Empty<FileInspectionResult>();

    /// <summary>Names a set of shards: consolidated.00 and .01 form one, but model and model.fp16 are two.</summary>
    public static string GetSetKey(string path) =>
        ShardFileName.Parse(path)?.SetKey ?? string.Join('.', path.Split('.').Select(part =>
            int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out _) ? "*" : part));
}
