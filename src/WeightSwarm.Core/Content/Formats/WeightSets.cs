using System.Globalization;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// Which files' tensors make up a model, when some hold the same weights in another form: twins of another precision,
/// other quantisations, a copy for another program.
/// </summary>
internal static class WeightSets
{
    /// <summary>
    /// Safetensors go before GGUF. Of the sets of one folder (model*, consolidated*, *.fp16.*) the largest counts;
    /// folders are parts of one model, but for those that hubs use for other forms. Of GGUF files one set counts, for
    /// each is a quantisation of the whole.
    /// </summary>
    public static IEnumerable<FileFinding> Counted(IReadOnlyList<FileFinding> files)
    {
        var safetensors = files.Where(f => f.Form == FileForm.Safetensors).ToList();
        var indexOf = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var index in files)
            foreach (var shard in index.Shards)
                indexOf[shard.File] = index.Path;
        var main = safetensors.Where(f => !IsOtherForm(f.Folder)).ToList();
        if (main.Count > 0) safetensors = main;
        // A pipeline's parts lie in folders; beside them stands the same in one file.
        if (files.Any(f => f.Path == "model_index.json") && safetensors.Exists(f => f.Folder.Length > 0))
            safetensors.RemoveAll(f => f.Folder.Length == 0);
        if (safetensors.Count > 0) return safetensors.GroupBy(f => f.Folder)
                .SelectMany(folder => Largest(folder, f => indexOf.GetValueOrDefault(f.Path) ?? SetOf(f.Path)));
        return Largest(files.Where(f => f.Form == FileForm.Gguf), f => ShardName.Parse(f.Path)?.Set ?? f.Path);
    }

    /// <summary>Whether hubs keep other forms of a model's weights in a folder.</summary>
    /// <param name="folder">Relative, with a '/' at its end.</param>
    public static bool IsOtherForm(string folder) =>
        folder.Split('/')[0] is "original" or "metal" or "onnx" or "openvino";

    private static IEnumerable<FileFinding> Largest(IEnumerable<FileFinding> files, Func<FileFinding, string> setOf) =>
        files.GroupBy(setOf).OrderByDescending(set => TensorTotals.Sum(set.Select(f => f.Tensors)).Parameters)
            .ThenByDescending(set => TensorTotals.Sum(set.Select(f => f.Tensors)).Bytes)
            .ThenBy(set => set.Key, StringComparer.Ordinal)
            .FirstOrDefault() ?? Enumerable.Empty<FileFinding>();

    // consolidated.00 and consolidated.01 are parts of one set; model and model.fp16 are two, and so are fp16 and fp32.
    private static string SetOf(string path) =>
        ShardName.Parse(path)?.Set ?? string.Join('.', path.Split('.').Select(part =>
            int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out _) ? "*" : part));
}
