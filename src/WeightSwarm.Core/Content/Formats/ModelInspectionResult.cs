using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// The immutable, combined result of inspecting all of a model's files. <paramref name="WeightMetadata"/> goes into the
/// catalogue entry. Errors list malformed or incomplete files by path, and only the first
/// <see cref="WeightShardFileInventory.MaxNamed"/> missing files are named.
/// </summary>
public sealed record ModelInspectionResult(
    ModelWeightMetadata WeightMetadata, ImmutableArray<FormatError> Errors, ImmutableArray<string> MissingShards,
    ImmutableArray<FileSafetyWarning> Hazards, ImmutableArray<string> Notes)
{
    private static readonly string[] _sideFiles =
    [
        "adapter_", "training_args", "optimizer", "scheduler", "rng_state", "scaler", "mmproj", "imatrix", "mtp-",
        "tokenizer", "vocab", "embeddings", "lora",
    ];

    /// <summary>
    /// Combines the results of a model's files. <paramref name="excluded"/> lists the paths that were left out of the
    /// model; temporary files among them reveal unfinished downloads.
    /// </summary>
    public static ModelInspectionResult Combine(
        IReadOnlyList<FileInspectionResult> files, IEnumerable<string>? excluded = null)
    {
        var paths = new SortedSet<string>(files.Select(f => f.Path), StringComparer.Ordinal);
        List<string> excludedPaths = [.. excluded ?? []];
        var sets = WeightShardFileInventory.FromPaths(
            files.Where(f => ModelFileClassifier.IsWeights(f.Kind)).Select(f => f.Path));
        var indexed = GetRelevantIndexes(files).SelectMany(f => f.Shards).ToList();
        var needed = files.SelectMany(f => f.RequiredFiles).ToList();
        var missing = new SortedSet<string>(sets.Missing, StringComparer.Ordinal);
        var unnamedMissing = sets.MissingCount - missing.Count + CountMissingSplits(files);
        missing.UnionWith(indexed.Select(s => s.File).Concat(needed.Select(n => n.Path))
            .Concat(excludedPaths.Select(HuggingFacePartialDownload.GetTargetPath).OfType<string>())
            .Where(path => !paths.Contains(path)));
        var present = CountPresent(files, indexed, needed, sets);
        var tensors = TensorTotals.Sum(WeightFileSelector.SelectCountedFiles(files).Select(f => f.Tensors));
        var hazards = CollectHazards(files, needed);
        var errors = files.Select(f => f.Error).OfType<FormatError>()
            .Concat(PartialDownloadFile.FindErrors([.. paths, .. excludedPaths]))
            .Concat(FindTruncatedFiles(files, needed))
            .DistinctBy(f => f.File).ToImmutableArray();
        var metadata = new ModelWeightMetadata
        {
            Parameters = tensors.Parameters,
            Dtypes = LimitDtypes(tensors.Dtypes),
            Architecture = FindArchitecture(files),
            ShardsPresent = present,
            ShardsExpected = present + missing.Count + unnamedMissing,
            BrokenFiles = errors.Length,
            Missing = ModelWeightMetadata.LimitMissing(missing),
            Hazards = GetLabels(hazards),
        };
        return new ModelInspectionResult(
            metadata, errors, [.. missing.Take(WeightShardFileInventory.MaxNamed)], hazards,
            [.. CollectNotes(files, indexed, sets)]);
    }

    /// <summary>
    /// Counts the shards that are missing from sets whose file names are not numbered. The files' headers give the
    /// expected number.
    /// </summary>
    private static int CountMissingSplits(IReadOnlyList<FileInspectionResult> files) =>
        files.Where(f => f.Splits > 1 && ShardFileName.Parse(f.Path) is null).GroupBy(f => (f.Folder, f.Splits))
            .Sum(set => (set.Key.Splits - set.Count() % set.Key.Splits) % set.Key.Splits);

    /// <summary>Finds external tensor files that end before the last tensor that refers to them.</summary>
    private static IEnumerable<FormatError> FindTruncatedFiles(
        IReadOnlyList<FileInspectionResult> files, List<ExternalFileReference> needed)
    {
        if (needed.Count == 0) yield break;
        var sizes = new SortedDictionary<string, long>(StringComparer.Ordinal);
        foreach (var file in files) sizes[file.Path] = file.Bytes;
        foreach (var (path, bytes) in needed)
            if (sizes.TryGetValue(path, out var size) && size < bytes)
                yield return new FormatError(
                    path, size, $"the file is truncated: its tensors extend to offset {bytes}");
    }

    /// <summary>Collects the safety warnings. External tensor data files are not reported as unrecognised.</summary>
    private static ImmutableArray<FileSafetyWarning> CollectHazards(
        IReadOnlyList<FileInspectionResult> files, List<ExternalFileReference> needed)
    {
        var tensorDataPaths = new SortedSet<string>(needed.Select(n => n.Path), StringComparer.Ordinal);
        return
        [
            .. files.SelectMany(f => f.Hazards)
                .Where(h => h.Label != ModelSafetyLabels.Unknown || !tensorDataPaths.Contains(h.File)),
        ];
    }

    /// <summary>
    /// Returns the index files of split weights that should be validated. An index is skipped if none of its shards is
    /// present and its folder has the weights in another format: the shards were then omitted on purpose.
    /// </summary>
    private static IEnumerable<FileInspectionResult> GetRelevantIndexes(IReadOnlyList<FileInspectionResult> files)
    {
        var weights = new SortedSet<string>(
            files.Where(f => ModelFileClassifier.IsWeights(f.Kind)).Select(f => f.Path), StringComparer.Ordinal);
        return files.Where(index => index.Shards.Any(s => weights.Contains(s.File))
            || !weights.Any(path => IsAlternativeWeightsFile(index.Folder, path)));
    }

    private static bool IsAlternativeWeightsFile(string folder, string path)
    {
        if (!path.StartsWith(folder, StringComparison.Ordinal)) return false;
        var rest = path[folder.Length..];
        var name = ModelPath.GetFileName(rest);
        return (name.Length == rest.Length || WeightFileSelector.IsAlternativeFormatFolder(rest)) && !IsSideFile(name);
    }

    /// <summary>Whether the file only accompanies a model's weights: training state, an adapter, a tokenizer.</summary>
    private static bool IsSideFile(string name) => _sideFiles.Any(
        start => name.StartsWith(start, StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Counts the weight files present: safetensors, GGUF and ONNX files, numbered shards, and files that an index or
    /// another weight file refers to. If there are none, counts all files of a type that can hold weights.
    /// </summary>
    private static int CountPresent(
        IReadOnlyList<FileInspectionResult> files, List<WeightShardIndexEntry> indexed,
        List<ExternalFileReference> needed, WeightShardFileInventory sets)
    {
        var named = new SortedSet<string>(sets.Present, StringComparer.Ordinal);
        named.UnionWith(indexed.Select(s => s.File));
        named.UnionWith(needed.Select(n => n.Path));
        var known = files.Count(f => f.Kind is ModelFileKind.Safetensors or ModelFileKind.Gguf or ModelFileKind.Onnx
            || named.Contains(f.Path));
        return known > 0 ? known : files.Count(f => ModelFileClassifier.IsWeights(f.Kind));
    }

    private static string FindArchitecture(IReadOnlyList<FileInspectionResult> files)
    {
        var named = files.Where(f => f.Architecture.Length > 0).ToList();
        var config = named.Where(f => f.Kind == ModelFileKind.Config && IsModelConfig(f.Path))
            .OrderBy(f => f.Path.Count(c => c == '/')).ThenBy(f => f.Path, StringComparer.Ordinal).FirstOrDefault();
        return (config ?? named.FirstOrDefault(f => f.Kind == ModelFileKind.Gguf))?.Architecture ?? "";
    }

    private static bool IsModelConfig(string path) =>
        ModelPath.GetFileName(path) is "config.json" or "model_index.json";

    private static ImmutableArray<TensorDtypeCount> LimitDtypes(ImmutableArray<TensorDtypeCount> dtypes)
    {
        if (dtypes.Length <= ModelWeightMetadata.MaxDtypes) return dtypes;
        var rest = dtypes[(ModelWeightMetadata.MaxDtypes - 1)..];
        return
        [
            .. dtypes[..(ModelWeightMetadata.MaxDtypes - 1)],
            new TensorDtypeCount(
                ModelWeightMetadata.OtherDtypes, new TensorTotals(0, rest).Parameters, new TensorTotals(0, rest).Bytes),
        ];
    }

    private static ImmutableArray<string> GetLabels(ImmutableArray<FileSafetyWarning> hazards)
    {
        var labels = new SortedSet<string>(hazards.Select(h => h.Label), StringComparer.Ordinal);
        return labels.Count == 0 ? [ModelSafetyLabels.SafeFormatsOnly] : [.. labels];
    }

    private static IEnumerable<string> CollectNotes(
        IReadOnlyList<FileInspectionResult> files, List<WeightShardIndexEntry> indexed, WeightShardFileInventory sets)
    {
        foreach (var file in files)
            if (file.Note.Length > 0)
                yield return $"'{file.Path}' {file.Note}";
        foreach (var path in sets.Duplicates) yield return $"'{path}' has the same number as another shard in its set";
        var byPath = new SortedDictionary<string, FileInspectionResult>(StringComparer.Ordinal);
        foreach (var file in files) byPath[file.Path] = file;
        foreach (var shard in indexed)
            if (byPath.TryGetValue(shard.File, out var file) && file is { Kind: ModelFileKind.Safetensors, Error: null }
                && file.Tensors.Tensors != shard.Tensors)
                yield return string.Create(CultureInfo.InvariantCulture,
                    $"'{shard.File}' has {Plural.Format(file.Tensors.Tensors, "tensor")}, but the index lists " +
                    $"{shard.Tensors}");
    }
}
