using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// Selects the files whose tensors make up a model when the same weights are present more than once: in another
/// precision, quantisation or program's format.
/// </summary>
internal static class WeightFileSelector
{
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
        var main = safetensors.Where(f => !ModelFileNames.IsAlternativeFormatFolder(f.Folder)).ToList();
        if (main.Count > 0) safetensors = main;
        // A pipeline's components are in folders; a top-level file is a single-file version of the same model.
        if (files.Any(f => f.Path == "model_index.json") && safetensors.Exists(f => f.Folder.Length > 0))
            safetensors.RemoveAll(f => f.Folder.Length == 0);
        if (safetensors.Count > 0) return safetensors.GroupBy(f => f.Folder)
                .SelectMany(folder => SelectLargestSet(
                    folder, f => indexOf.GetValueOrDefault(f.Path) ?? ModelFileNames.GetSetKey(f.Path)));
        return SelectLargestSet(
            files.Where(f => f.Kind == ModelFileKind.Gguf), f => ShardFileName.Parse(f.Path)?.SetKey ?? f.Path);
    }

    private static IEnumerable<FileInspectionResult> SelectLargestSet(
        IEnumerable<FileInspectionResult> files, Func<FileInspectionResult, string> getSetKey) =>
        files.GroupBy(getSetKey).OrderByDescending(set => TensorTotals.Sum(set.Select(f => f.Tensors)).Parameters)
            .ThenByDescending(set => TensorTotals.Sum(set.Select(f => f.Tensors)).Bytes)
            .ThenBy(set => set.Key, StringComparer.Ordinal)
            .FirstOrDefault() ?? Enumerable.Empty<FileInspectionResult>();
}
