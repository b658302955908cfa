using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// The immutable, combined result of inspecting all of a model's files. <paramref name="WeightMetadata"/> goes into the
/// catalogue entry. Errors list malformed or incomplete files by path, and only the first
/// <see cref="WeightShardFileInventory.MaxNamed"/> missing files are named.
/// </summary>
public sealed record ModelInspectionResult(
    ModelWeightMetadata WeightMetadata, ImmutableArray<FormatError> Errors, ImmutableArray<string> MissingShards,
    ImmutableArray<FileSafetyWarning> Hazards, ImmutableArray<string> Notes)
{
    /// <summary>Whether the files are only documentation, configuration, code or a tokenizer.</summary>
    public bool LacksWeights { get; init; }

    /// <summary>
    /// Combines the results of a model's files. <paramref name="excluded"/> lists the paths that were left out of the
    /// model; temporary files among them reveal unfinished downloads.
    /// </summary>
    public static ModelInspectionResult Combine(
        IReadOnlyList<FileInspectionResult> files, IEnumerable<string>? excluded = null)
    {
        List<string> excludedPaths = [.. excluded ?? []];
        var completeness = new ModelCompleteness(
            files, excludedPaths.Select(HubPartialDownload.GetTargetPath).OfType<string>());
        var needed = files.SelectMany(f => f.RequiredFiles).ToList();
        // A publisher may name a file "notes.part", but "model.gguf.part" was uploaded before it was complete.
        var paths = files
            .Where(f => !f.IsFromPublisher || PartialDownloadFile.Parse(f.Path, _ => true) is not { } partial
            || (f.Path[0] != '.' && ModelFileNames.IsWeightsName(partial.TargetPath ?? ""))).Select(f => f.Path);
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
            ShardsPresent = completeness.Present,
            ShardsExpected = completeness.Present + completeness.MissingCount,
            BrokenFiles = errors.Length,
            Missing = ModelWeightMetadata.LimitMissing(completeness.Missing),
            Hazards = GetLabels(hazards),
        };
        return new ModelInspectionResult(
            metadata, errors, [.. completeness.Missing.Take(WeightShardFileInventory.MaxNamed)], hazards,
            [.. CollectNotes(files, completeness)])
        {
            LacksWeights = completeness.Present == 0 && !files.Any(f => ModelFileNames.MayBeWeights(f.Path)),
        };
    }

    /// <summary>Returns a copy in which further files are marked as broken.</summary>
    public ModelInspectionResult WithErrors(IEnumerable<FormatError> more)
    {
        var errors = Errors.UnionBy(more, error => error.File).ToImmutableArray();
        return this with { Errors = errors, WeightMetadata = WeightMetadata with { BrokenFiles = errors.Length } };
    }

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
        IReadOnlyList<FileInspectionResult> files, ModelCompleteness completeness)
    {
        foreach (var file in files)
            if (file.Note.Length > 0)
                yield return $"'{file.Path}' {file.Note}";
        foreach (var path in completeness.Leftovers)
            yield return $"'{path}' is left over from an incomplete set of shards, which the model does not need";
        foreach (var path in completeness.Duplicates)
            yield return $"'{path}' has the same number as another shard in its set";
        var byPath = new SortedDictionary<string, FileInspectionResult>(StringComparer.Ordinal);
        foreach (var file in files) byPath[file.Path] = file;
        foreach (var shard in completeness.Indexed)
            if (byPath.TryGetValue(shard.File, out var file) && file is { Kind: ModelFileKind.Safetensors, Error: null }
                && file.Tensors.Tensors != shard.Tensors)
                yield return string.Create(CultureInfo.InvariantCulture,
                    $"'{shard.File}' has {Plural.Format(file.Tensors.Tensors, "tensor")}, but the index lists " +
                    $"{shard.Tensors}");
    }
}
