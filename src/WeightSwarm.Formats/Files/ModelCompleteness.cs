using System.Text.RegularExpressions;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// Decides whether a model has all the files that it needs, whichever source they come from. What the model's own files
/// declare counts: shard indexes, checksum lists, pipeline components and external tensor data. Numbers in file names
/// count only for shards that no index names, because some publications have fewer shards than their names say.
/// Immutable.
/// </summary>
internal sealed partial class ModelCompleteness
{
    private readonly SortedSet<string> _paths, _weights;

    /// <param name="files">The model's files.</param>
    /// <param name="unfinished">The paths of files whose download was started.</param>
    public ModelCompleteness(IReadOnlyList<FileInspectionResult> files, IEnumerable<string> unfinished)
    {
        _paths = ToSet(files.Select(file => file.Path));
        _weights = ToSet(files.Where(file => ModelFileNames.IsWeights(file.Kind)).Select(file => file.Path));
        Leftovers = FindLeftovers(files);
        _weights.ExceptWith(Leftovers);
        Indexed = [.. files.Where(IsRelevantIndex).SelectMany(index => index.Shards)];
        var declared = ToSet(Indexed.Select(shard => shard.File));
        var indexedSets = ToSet(declared.Select(ModelFileNames.GetSetKey));
        var numbered = WeightShardFileInventory.FromPaths(_weights);
        var unindexed = WeightShardFileInventory.FromPaths(
            _weights.Where(path => !indexedSets.Contains(ModelFileNames.GetSetKey(path))));
        declared.UnionWith(files.SelectMany(file => file.RequiredFiles).Select(required => required.Path));

        var missing = ToSet([.. declared, .. unfinished, .. SelectRequired(files), .. _paths.SelectMany(ListImplied)]);
        missing.ExceptWith(_paths);
        missing.UnionWith(unindexed.Missing);
        missing.UnionWith([.. files.SelectMany(pipeline => ListMissingComponents(pipeline, missing))]);
        // The inventory names only its first missing shards, and a checksum list may have named the others.
        var numberedSets = ToSet(unindexed.Present.Select(ModelFileNames.GetSetKey));
        var named = missing.Count(
            path => unindexed.Missing.Contains(path) || numberedSets.Contains(ModelFileNames.GetSetKey(path)));
        MissingCount = missing.Count + Math.Max(0, unindexed.MissingCount - named) + CountMissingSplits(files);
        (Missing, Duplicates) = ([.. missing], numbered.Duplicates);

        declared.UnionWith(numbered.Present);
        var known = files.Count(file => declared.Contains(file.Path)
            || file.Kind is ModelFileKind.Safetensors or ModelFileKind.Gguf or ModelFileKind.Onnx);
        Present = known > 0 ? known : _weights.Count;
    }

    /// <summary>
    /// The number of safetensors, GGUF and ONNX files, numbered shards, and files that an index or another weight file
    /// refers to. If there are none, the number of files of a type that can hold weights.
    /// </summary>
    public int Present { get; }

    /// <summary>The missing files whose names are known, in ordinal order.</summary>
    public ImmutableArray<string> Missing { get; }

    public int MissingCount { get; }

    /// <summary>The shards that the indexes require.</summary>
    public ImmutableArray<WeightShardIndexEntry> Indexed { get; }

    /// <summary>Shards that have the same number as another in their set.</summary>
    public ImmutableArray<string> Duplicates { get; }

    /// <summary>
    /// The publisher's shards of an incomplete set that complete safetensors beside them have replaced.
    /// </summary>
    public ImmutableArray<string> Leftovers { get; }

    private ImmutableArray<string> FindLeftovers(IReadOnlyList<FileInspectionResult> files)
    {
        var indexed = ToSet(files.SelectMany(index => index.Shards).Select(shard => shard.File));
        var sets = files.Where(file => file.IsFromPublisher && _weights.Contains(file.Path))
            .GroupBy(file => ModelFileNames.GetSetKey(file.Path))
            .ToLookup(set => WeightShardFileInventory.FromPaths(set.Select(file => file.Path)).MissingCount == 0);
        // A small file, such as an encoder's, does not replace the shards of a large model that are still arriving.
        bool Replaces(IGrouping<string, FileInspectionResult> complete, FileInspectionResult shard) =>
            complete.First() is { Kind: ModelFileKind.Safetensors } first && first.Folder == shard.Folder
            && !ModelFileNames.IsSideFile(first.Path) && complete.Sum(file => file.Bytes) >= shard.Bytes;
        // Each set of GGUF files is a quantisation of its own, and an index says which safetensors a loader reads.
        bool MayBeLeftover(FileInspectionResult shard) => ShardFileName.Parse(shard.Path) is not null
            && shard.Kind != ModelFileKind.Gguf
            && (shard.Kind != ModelFileKind.Safetensors || !indexed.Contains(shard.Path));
        return
        [
            .. sets[false].Where(set => set.All(MayBeLeftover) && set.MaxBy(shard => shard.Bytes) is { } largest
                    && sets[true].Any(complete => Replaces(complete, largest)))
                .SelectMany(set => set.Select(shard => shard.Path)),
        ];
    }

    // If none of an index's shards is present but the weights are, in another format, they were omitted on purpose.
    private bool IsRelevantIndex(FileInspectionResult index) => !index.Shards.IsEmpty
        && (index.Shards.Any(shard => _weights.Contains(shard.File)) || !HasOwnWeights(index.Folder));

    private bool HasOwnWeights(string folder) => ListBelow(_weights, folder).Select(path => path[folder.Length..])
        .Any(path => (!path.Contains('/') || ModelFileNames.IsAlternativeFormatFolder(path))
            && !ModelFileNames.IsSideFile(path));

    /// <summary>
    /// Selects the files in checksum lists that the model needs. A list may also cover documents, training state, and
    /// other formats, precisions or quantisations of the weights.
    /// </summary>
    private IEnumerable<string> SelectRequired(IReadOnlyList<FileInspectionResult> files)
    {
        var (sets, stems) = (ToSet(_weights.Select(ModelFileNames.GetSetKey)), ToSet(_weights.Select(GetStem)));
        var formats = ToSet(_weights.Where(path => !ModelFileNames.IsSideFile(path)).Select(GetFormat));
        // A list that names nothing here was written for another layout.
        return files.Where(list => formats.Count == 0 || list.Listed.Any(_paths.Contains))
            .SelectMany(list => list.Listed).Where(path => !_paths.Contains(path) && IsRequired(path));

        bool IsRequired(string path)
        {
            if (sets.Contains(ModelFileNames.GetSetKey(path))) return true;
            var isHidden = path.Split('/').Any(name => name[0] == '.');
            if (isHidden) return false;
            if (!ModelFileNames.IsWeightsName(path)) return IsRequiredConfig(path);
            if (formats.Count == 0) return true;
            return formats.Contains(GetFormat(path)) && !stems.Contains(GetStem(path))
                && ModelFileNames.GetExtension(path) != ".gguf" && !ModelFileNames.IsSideFile(path);
        }

        static bool IsRequiredConfig(string path) =>
            ModelFileNames.IsConfigOrScriptName(path) && !ModelFileNames.IsAlternativeFormatFolder(path)
            && ModelFileClassifier.Classify(path, []) != ModelFileKind.ShardIndex;

        static string GetStem(string path) => ModelPath.GetFolder(path) + ModelPath.GetFileName(path).Split('.')[0];

        static string GetFormat(string path) => ModelFileNames.GetExtension(path)
            + (ModelFileNames.IsAlternativeFormatFolder(path) ? ModelPath.GetFolder(path) : "");
    }

    /// <summary>Lists the index of a PyTorch distributed checkpoint, and the earlier shards in Meta's layout.</summary>
    private static IEnumerable<string> ListImplied(string path) =>
        ModelFileNames.GetExtension(path) == ".distcp" ? [ModelPath.GetFolder(path) + ".metadata"]
        : MetaShardRegex().Match(path) is not { Success: true } shard ? []
        : Enumerable.Range(0, int.Parse(shard.Value, CultureInfo.InvariantCulture))
            .Select(number => MetaShardRegex().Replace(path, number.ToString("D2", CultureInfo.InvariantCulture)));

    /// <summary>
    /// Lists the absent folders of a diffusers pipeline, and the weights of each component that has only its
    /// config.json. Schedulers, tokenizers and processors have no weights.
    /// </summary>
    private IEnumerable<string> ListMissingComponents(FileInspectionResult pipeline, SortedSet<string> missing)
    {
        var empty = pipeline.Components.RemoveAll(folder => ListBelow(_weights, folder + "/").Any());
        // A single-file checkpoint contains the components.
        if (empty.IsEmpty || (empty.Length == pipeline.Components.Length && HasOwnWeights(pipeline.Folder)))
            yield break;
        foreach (var folder in empty.Where(folder => !ListBelow(missing, folder + "/").Any()))
            if (!ListBelow(_paths, folder + "/").Any()) yield return folder;
            else if (_paths.Contains(folder + "/config.json") && !ModelFileNames.IsSideFile(folder)
                && !folder.EndsWith("processor", StringComparison.Ordinal)) yield return folder + "/*.safetensors";
    }

    /// <summary>
    /// Counts the shards that are missing from sets whose file names are not numbered. The files' headers give the
    /// expected number.
    /// </summary>
    private static int CountMissingSplits(IReadOnlyList<FileInspectionResult> files) =>
        files.Where(f => f.Splits > 1 && ShardFileName.Parse(f.Path) is null).GroupBy(f => (f.Folder, f.Splits))
            .Sum(set => (set.Key.Splits - set.Count() % set.Key.Splits) % set.Key.Splits);

    private static IEnumerable<string> ListBelow(SortedSet<string> paths, string folder) =>
        paths.GetViewBetween(folder, folder + char.MaxValue).AsEnumerable();

    private static SortedSet<string> ToSet(IEnumerable<string> paths) => new(paths, StringComparer.Ordinal);

    [GeneratedRegex(@"(?<=(^|/)consolidated\.)[0-9]{2}(?=\.(pth|safetensors)$)")]
    private static partial Regex MetaShardRegex();
}
