using System.Collections.Immutable;
using System.Globalization;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>The immutable, combined result of inspecting all of a model's files.</summary>
/// <param name="Facts">The metadata that goes into the catalogue entry.</param>
/// <param name="Faults">Malformed or incomplete files, by path.</param>
/// <param name="MissingShards">The first <see cref="ShardSets.MaxNamed"/> missing files.</param>
/// <param name="Hazards">Safety warnings for each file.</param>
/// <param name="Notes">Informational notes.</param>
public sealed record ModelFacts(
    Facts Facts, ImmutableArray<Fault> Faults, ImmutableArray<string> MissingShards, ImmutableArray<Hazard> Hazards,
    ImmutableArray<string> Notes)
{
    private static readonly string[] _sideFiles =
    [
        "adapter_", "training_args", "optimizer", "scheduler", "rng_state", "scaler", "mmproj", "imatrix", "mtp-",
        "tokenizer", "vocab", "embeddings", "lora",
    ];

    /// <summary>Combines the results of inspecting each file.</summary>
    /// <param name="files">One result per file.</param>
    /// <param name="leftOut">Paths excluded from the model. Some of them show that a file is incomplete.</param>
    public static ModelFacts Of(IReadOnlyList<FileFinding> files, IEnumerable<string>? leftOut = null)
    {
        var paths = new SortedSet<string>(files.Select(f => f.Path), StringComparer.Ordinal);
        List<string> beside = [.. leftOut ?? []];
        var sets = ShardSets.Of(files.Where(f => FileForms.IsWeights(f.Form)).Select(f => f.Path));
        var indexed = IndexedHere(files).SelectMany(f => f.Shards).ToList();
        var needed = files.SelectMany(f => f.Needed).ToList();
        var missing = new SortedSet<string>(sets.Missing, StringComparer.Ordinal);
        var lackingWithoutName = sets.MissingCount - missing.Count + LackingSplits(files);
        missing.UnionWith(indexed.Select(s => s.File).Concat(needed.Select(n => n.Path))
            .Concat(beside.Select(HubLeftover.FileOf).OfType<string>()).Where(path => !paths.Contains(path)));
        var present = Present(files, indexed, needed, sets);
        var tensors = TensorTotals.Sum(WeightSets.Counted(files).Select(f => f.Tensors));
        var hazards = HazardsOf(files, needed);
        var faults = files.Select(f => f.Fault).OfType<Fault>()
            .Concat(Leftover.Faults([.. paths, .. beside])).Concat(TooShort(files, needed))
            .DistinctBy(f => f.File).ToImmutableArray();
        var facts = new Facts
        {
            Parameters = tensors.Parameters,
            Dtypes = Compact(tensors.Dtypes),
            Architecture = ArchitectureOf(files),
            ShardsPresent = present,
            ShardsExpected = present + missing.Count + lackingWithoutName,
            BrokenFiles = faults.Length,
            Missing = Facts.MissingOf(missing),
            Hazards = Labels(hazards),
        };
        return new ModelFacts(
            facts, faults, [.. missing.Take(ShardSets.MaxNamed)], hazards, [.. NotesOf(files, indexed, sets)]);
    }

    /// <summary>Counts the missing shards of renamed sets, whose size is known only from their headers.</summary>
    private static int LackingSplits(IReadOnlyList<FileFinding> files) =>
        files.Where(f => f.Splits > 1 && ShardName.Parse(f.Path) is null).GroupBy(f => (f.Folder, f.Splits))
            .Sum(set => (set.Key.Splits - set.Count() % set.Key.Splits) % set.Key.Splits);

    /// <summary>Finds files that are shorter than the file referring to them requires.</summary>
    private static IEnumerable<Fault> TooShort(IReadOnlyList<FileFinding> files, List<NeededFile> needed)
    {
        if (needed.Count == 0) yield break;
        var sizes = new SortedDictionary<string, long>(StringComparer.Ordinal);
        foreach (var file in files) sizes[file.Path] = file.Bytes;
        foreach (var (path, bytes) in needed)
            if (sizes.TryGetValue(path, out var size) && size < bytes)
                yield return new Fault(
                    path, size, $"the file is truncated: it ends here, but its tensors extend to {bytes}");
    }

    /// <summary>Collects hazards. A file that another declares as its tensor data is not reported as unknown.</summary>
    private static ImmutableArray<Hazard> HazardsOf(IReadOnlyList<FileFinding> files, List<NeededFile> needed)
    {
        var numbers = new SortedSet<string>(needed.Select(n => n.Path), StringComparer.Ordinal);
        return
        [
            .. files.SelectMany(f => f.Hazards)
                .Where(h => h.Label != HazardLabels.Unknown || !numbers.Contains(h.File)),
        ];
    }

    /// <summary>
    /// Returns the relevant indexes. An index with none of its shards present is ignored if its folder has the weights
    /// in another format, because its shards were then omitted on purpose.
    /// </summary>
    private static IEnumerable<FileFinding> IndexedHere(IReadOnlyList<FileFinding> files)
    {
        var weights = new SortedSet<string>(
            files.Where(f => FileForms.IsWeights(f.Form)).Select(f => f.Path), StringComparer.Ordinal);
        return files.Where(index => index.Shards.Any(s => weights.Contains(s.File))
            || !weights.Any(path => IsTwinOf(index.Folder, path)));
    }

    private static bool IsTwinOf(string folder, string path)
    {
        if (!path.StartsWith(folder, StringComparison.Ordinal)) return false;
        var rest = path[folder.Length..];
        var name = rest[(rest.LastIndexOf('/') + 1)..];
        return (name.Length == rest.Length || WeightSets.IsOtherForm(rest)) && !IsSideFile(name);
    }

    /// <summary>Whether the file is an auxiliary one that a trainer or adapter saves next to the weights.</summary>
    private static bool IsSideFile(string name) => _sideFiles.Any(
        start => name.StartsWith(start, StringComparison.OrdinalIgnoreCase));

    /// <summary>Counts the weight files identified by headers or names, falling back to file kinds.</summary>
    private static int Present(
        IReadOnlyList<FileFinding> files, List<IndexedShard> indexed, List<NeededFile> needed, ShardSets sets)
    {
        var named = new SortedSet<string>(sets.Present, StringComparer.Ordinal);
        named.UnionWith(indexed.Select(s => s.File));
        named.UnionWith(needed.Select(n => n.Path));
        var known = files.Count(f => f.Form is FileForm.Safetensors or FileForm.Gguf or FileForm.Onnx
            || named.Contains(f.Path));
        return known > 0 ? known : files.Count(f => FileForms.IsWeights(f.Form));
    }

    private static string ArchitectureOf(IReadOnlyList<FileFinding> files)
    {
        var named = files.Where(f => f.Architecture.Length > 0).ToList();
        var config = named.Where(f => f.Form == FileForm.Config && IsModelConfig(f.Path))
            .OrderBy(f => f.Path.Count(c => c == '/')).ThenBy(f => f.Path, StringComparer.Ordinal).FirstOrDefault();
        return (config ?? named.FirstOrDefault(f => f.Form == FileForm.Gguf))?.Architecture ?? "";
    }

    private static bool IsModelConfig(string path) =>
        path[(path.LastIndexOf('/') + 1)..] is "config.json" or "model_index.json";

    private static ImmutableArray<DtypeCount> Compact(ImmutableArray<DtypeCount> dtypes)
    {
        if (dtypes.Length <= Facts.MaxDtypes) return dtypes;
        var rest = dtypes[(Facts.MaxDtypes - 1)..];
        return
        [
            .. dtypes[..(Facts.MaxDtypes - 1)],
            new DtypeCount(Facts.OtherDtypes, new TensorTotals(0, rest).Parameters, new TensorTotals(0, rest).Bytes),
        ];
    }

    private static ImmutableArray<string> Labels(ImmutableArray<Hazard> hazards)
    {
        var labels = new SortedSet<string>(hazards.Select(h => h.Label), StringComparer.Ordinal);
        return labels.Count == 0 ? [HazardLabels.SafeFormatsOnly] : [.. labels];
    }

    private static IEnumerable<string> NotesOf(
        IReadOnlyList<FileFinding> files, List<IndexedShard> indexed, ShardSets sets)
    {
        foreach (var file in files)
            if (file.Note.Length > 0)
                yield return $"'{file.Path}' {file.Note}";
        foreach (var path in sets.Duplicates) yield return $"'{path}' has the same number as another shard in its set";
        var byPath = new SortedDictionary<string, FileFinding>(StringComparer.Ordinal);
        foreach (var file in files) byPath[file.Path] = file;
        foreach (var shard in indexed)
            if (byPath.TryGetValue(shard.File, out var file) && file is { Form: FileForm.Safetensors, Fault: null }
                && file.Tensors.Tensors != shard.Tensors)
                yield return string.Create(CultureInfo.InvariantCulture,
                    $"'{shard.File}' has {file.Tensors.Tensors} tensors, but the index lists {shard.Tensors}");
    }
}
