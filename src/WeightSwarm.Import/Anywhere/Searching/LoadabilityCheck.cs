using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>Whether part of a commit loads as the whole would, from best to worst.</summary>
public enum Loadability
{
    /// <summary>Nothing that a loader reads is absent.</summary>
    Yes,

    /// <summary>Something is absent whose name does not show whether it is needed.</summary>
    Unknown,

    /// <summary>A needed file is absent.</summary>
    No,
}

/// <summary>
/// Judges part of a commit by file names, which are all that a proof tells about absent files. An absent path may be a
/// folder with unknown contents, so only names that are known to be dispensable give <see cref="Loadability.Yes"/>.
/// </summary>
internal sealed class LoadabilityCheck
{
    // Each comparison reads every present name, and a stranger chooses how many there are.
    private const int MaxComparedSets = 64;

    private static readonly string[] _vocabularies =
        ["tokenizer.json", "tokenizer.model", "vocab.json", "vocab.txt", "spiece.model", "tekken.json"];

    private readonly IReadOnlyList<string> _absent;
    private readonly bool _isDataset, _hasProjector;
    private readonly HashSet<string> _present, _weightFolders, _series, _shardIndexes, _wholeGgufModels;
    private readonly Dictionary<string, bool> _duplicateSets = [];

    public LoadabilityCheck(IReadOnlyList<string> present, IReadOnlyList<string> absent, bool isDataset)
    {
        (_absent, _isDataset) = (absent, isDataset);
        var weights = present.Where(IsMainWeights).ToList();
        var brokenSets = absent.Select(ModelFileNames.GetSetKey).ToHashSet();
        var wholeGgufs = GgufQuantisationSelector.ListWeights(present)
            .Where(path => !brokenSets.Contains(ModelFileNames.GetSetKey(path)));
        _present = [.. present];
        _weightFolders = [.. weights.Select(ModelPath.GetFolder)];
        _series = [.. weights.Select(RemoveDigits)];
        _shardIndexes = [.. weights.Select(GetIndex)];
        _wholeGgufModels = [.. wholeGgufs.Select(GetGgufModel)];
        _hasProjector = present.Any(GgufQuantisationSelector.IsProjector);
    }

    public Loadability Judge() => _absent.Select(JudgeWithout).DefaultIfEmpty(Loadability.Yes).Max();

    /// <summary>Judges the effect of one absent path.</summary>
    public Loadability JudgeWithout(string path)
    {
        if (CompanionFileFinder.IsDocument(path) || path is ".gitattributes" or ".gitignore") return Loadability.Yes;
        // Any kind of file may be data.
        if (_isDataset) return Loadability.Unknown;
        if (_weightFolders.Count > 0 && IsDispensable(path)) return Loadability.Yes;
        var isExport = ModelFileNames.IsAlternativeFormatFolder(path);
        if (isExport && IsDuplicate(path.Split('/')[0] + "/")) return Loadability.Yes;
        if (ModelFileNames.ClassifyByName(path) == ModelFileKind.ShardIndex) return JudgeWithoutIndex(path);
        if (ModelFileNames.IsWeightsName(path)) return JudgeWithoutWeights(path);
        // A GGUF file contains its configuration and tokenizer.
        return _wholeGgufModels.Count == 0 && IsReadByLoaders(path) ? Loadability.No : Loadability.Unknown;
    }

    private Loadability JudgeWithoutIndex(string path)
    {
        if (_shardIndexes.Contains(path)) return Loadability.No;
        var hasDefaultName = path is "model.safetensors.index.json" or "pytorch_model.bin.index.json";
        // The shards of such an index are absent too, and are judged themselves.
        var isOfOtherFormat = hasDefaultName && IsDuplicate(path[..^".index.json".Length]);
        return isOfOtherFormat ? Loadability.Yes : Loadability.Unknown;
    }

    private Loadability JudgeWithoutWeights(string path)
    {
        if (GgufQuantisationSelector.IsProjector(path)) return _hasProjector ? Loadability.Yes : Loadability.Unknown;
        var (extension, folder) = (ModelFileNames.GetExtension(path), ModelPath.GetFolder(path));
        if (extension == ".gguf" && _wholeGgufModels.Contains(GetGgufModel(path))) return Loadability.Yes;
        // Loaders prefer an index of safetensors to any other format, even if its shards are absent.
        if (extension == ".safetensors" && _present.Contains(GetIndex(path))) return Loadability.No;
        if (IsDuplicate(path)) return Loadability.Yes;
        if (!IsMainWeights(path)) return Loadability.Unknown;
        var leavesComponentEmpty = !_weightFolders.Contains(folder) && _present.Contains($"{folder}config.json");
        var isNeeded = _weightFolders.Count == 0 || leavesComponentEmpty || _series.Contains(RemoveDigits(path));
        return isNeeded ? Loadability.No : Loadability.Unknown;
    }

    private bool IsDuplicate(string path)
    {
        var set = ModelFileNames.GetSetKey(path);
        if (_duplicateSets.TryGetValue(set, out var isDuplicate)) return isDuplicate;
        if (_duplicateSets.Count == MaxComparedSets) return false;
        // The rest of an incomplete set replaces nothing.
        var others = _present.Where(other => ModelFileNames.GetSetKey(other) != set).Select(other => (other, 0L));
        return _duplicateSets[set] = DuplicateFormatFinder.AreDuplicates([(path, 0L)], others);
    }

    private bool IsReadByLoaders(string path)
    {
        var (folder, name) = (ModelPath.GetFolder(path), ModelPath.GetFileName(path));
        if (_vocabularies.Contains(name)) return !_vocabularies.Any(other => _present.Contains(folder + other));
        var isModelCode = ModelFileNames.IsCodeName(name)
            && name.Split('_', '.')[0] is "modeling" or "configuration" or "tokenization";
        return isModelCode || ModelFileNames.ClassifyByName(path) == ModelFileKind.Config;
    }

    private static bool IsDispensable(string path) =>
        ModelFileNames.GetExtension(path) is ".md" or ".pdf" or ".png" or ".jpg" or ".jpeg" or ".gif" or ".svg"
            or ".webp" or ".mp4" or ".ipynb"
        || path is "generation_config.json" or "training_args.bin" or "trainer_state.json";

    private static bool IsMainWeights(string path) => ModelFileNames.IsWeightsName(path)
        && (!ModelFileNames.IsSideFile(path) || path.StartsWith("adapter_model.", StringComparison.Ordinal));

    /// <summary>Returns model.safetensors.index.json for model-00001-of-00002.safetensors.</summary>
    private static string GetIndex(string path) =>
        ModelPath.GetFolder(path) + Path.GetFileNameWithoutExtension(path).Split('-')[0]
        + $"{ModelFileNames.GetExtension(path)}.index.json";

    /// <summary>Removes the quantisation and shard number. One repository may have several models.</summary>
    private static string GetGgufModel(string path)
    {
        var name = Path.GetFileNameWithoutExtension(path);
        if (ShardFileName.Parse(path) is not null) name = string.Join('-', name.Split('-').SkipLast(3));
        var tag = GgufQuantisationSelector.ListTags([path]).FirstOrDefault("");
        var hasQuantisation = tag.Length > 0 && tag != name && name.Contains(tag, StringComparison.Ordinal);
        if (!hasQuantisation) return path;
        var isQuantisationFolder = ModelPath.GetFolder(path).Contains(tag, StringComparison.Ordinal);
        var folder = isQuantisationFolder ? "" : ModelPath.GetFolder(path);
        return folder + name.Replace(tag, "*", StringComparison.Ordinal);
    }

    private static string RemoveDigits(string path) => string.Concat(path.Where(c => !char.IsAsciiDigit(c)));
}
