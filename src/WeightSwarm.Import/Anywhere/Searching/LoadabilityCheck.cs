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
    private readonly bool _isDataset, _hasProjector, _hasExport, _isPipeline;
    private readonly HashSet<string> _present, _weightFolders, _series, _shardIndexes, _wholeGgufModels, _sets,
        _wholeVariants;
    private readonly Dictionary<string, bool> _duplicateSets = [];

    public LoadabilityCheck(IReadOnlyList<string> present, IReadOnlyList<string> absent, bool isDataset)
    {
        (_absent, _isDataset) = (absent, isDataset);
        var weights = present.Where(IsMainWeights).ToList();
        var brokenSets = absent.Select(ModelFileNames.GetSetKey).ToHashSet();
        var wholeGgufs = GgufQuantisationSelector.ListWeights(present).Where(IsWhole);
        _present = [.. present];
        _weightFolders = [.. weights.Select(ModelPath.GetFolder)];
        _series = [.. weights.Select(RemoveDigits)];
        _shardIndexes = [.. weights.Select(GetIndex)];
        _wholeGgufModels = [.. wholeGgufs.Select(GetGgufModel)];
        _hasProjector = present.Any(GgufQuantisationSelector.IsProjector);
        _sets = [.. weights.Select(ModelFileNames.GetSetKey)];
        _wholeVariants = [.. weights.Where(IsHalfPrecision).Where(IsWhole).Select(GetComponent)];
        _hasExport = _wholeGgufModels.Count > 0 || _weightFolders.Any(ModelFileNames.IsAlternativeFormatFolder);
        _isPipeline = _present.Contains("model_index.json") && _weightFolders.Count > 0 && !_weightFolders.Contains("");

        bool IsWhole(string path) => !brokenSets.Contains(ModelFileNames.GetSetKey(path));
    }

    public Loadability Judge() => _absent.Select(JudgeWithout).DefaultIfEmpty(Loadability.Yes).Max();

    /// <summary>Judges the effect of one absent path.</summary>
    public Loadability JudgeWithout(string path)
    {
        if (CompanionFileFinder.IsDocument(path) || path is ".gitattributes" or ".gitignore") return Loadability.Yes;
        // Any kind of file may be data.
        if (_isDataset) return Loadability.Unknown;
        if (_weightFolders.Count > 0 && IsDispensable(path)) return Loadability.Yes;
        if (_wholeGgufModels.Count > 0 && IsDispensableForGguf(path)) return Loadability.Yes;
        if (IsOtherVocabulary(path)) return Loadability.Yes;
        var top = path.Split('/')[0];
        if (!Path.HasExtension(top) && IsDuplicate($"{top}/")) return Loadability.Yes;
        var isComponent = path is "unet" or "transformer" or "vae" or "text_encoder" or "tokenizer" or "scheduler";
        if (_isPipeline && isComponent) return Loadability.No;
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
        // Diffusers reads one variant in each component's folder, and no single-file checkpoint.
        var isReplaced = _wholeVariants.Contains(GetComponent(path)) || (_isPipeline && folder.Length == 0);
        if (isReplaced && !_sets.Contains(ModelFileNames.GetSetKey(path))) return Loadability.Yes;
        if (!IsMainWeights(path)) return Loadability.Unknown;
        var leavesComponentEmpty = !_hasExport && !_weightFolders.Contains(folder)
            && _present.Contains($"{folder}config.json");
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

    private bool IsOtherVocabulary(string path)
    {
        var name = ModelPath.GetFileName(path);
        var isVocabulary = _vocabularies.Contains(name) || name == "merges.txt"
            || name.StartsWith("tokenizer.model.v", StringComparison.Ordinal);
        return isVocabulary && _present.Contains($"{ModelPath.GetFolder(path)}tokenizer.json");
    }

    private bool IsDispensable(string path) => path switch
    {
        "generation_config.json" or "training_args.bin" or "trainer_state.json" or "all_results.json"
            or "eval_results.json" or "train_results.json" => true,
        "images" or "imgs" or "figures" or "docs" or "examples" or "runs" or ".eval_results" => true,
        // TensorFlow keeps vocabularies there.
        "assets" => !_present.Contains("saved_model.pb"),
        // The configuration of consolidated weights.
        "params.json" => _present.Contains("config.json") && IsDuplicate("consolidated.pth"),
        _ => ModelFileNames.IsDocumentationName(path),
    };

    private bool IsDispensableForGguf(string path)
    {
        if (path is "config.json" or "template" or "params" or "system") return true;
        if (GgufQuantisationSelector.IsImportanceMatrix(path)) return true;
        // Large quantisations have a folder each, named Q8_0 or MODEL-Q8_0.
        return GetGgufModel($"m-{path}.gguf") == "m-*" || _wholeGgufModels.Contains(GetGgufModel($"{path}.gguf"));
    }

    private static bool IsHalfPrecision(string path) =>
        ModelPath.GetFileName(path).Split('.', '-') is [_, "fp16" or "bf16", .., "safetensors" or "bin"];

    /// <summary>Removes the format, variant and shard number.</summary>
    private static string GetComponent(string path)
    {
        var words = ModelPath.GetFileName(path).Split('.', '-')[0].Split('_');
        var isConventional = words is ["model"] or [.., "pytorch" or "flax" or "openvino", "model"];
        return isConventional ? ModelPath.GetFolder(path) : path;
    }

    private static bool IsMainWeights(string path) => ModelFileNames.IsWeightsName(path)
        && (!ModelFileNames.IsSideFile(path) || path.StartsWith("adapter_model.", StringComparison.Ordinal));

    /// <summary>Returns model.safetensors.index.json for model-00001-of-00002.safetensors.</summary>
    private static string GetIndex(string path) =>
        ModelPath.GetFolder(path) + Path.GetFileNameWithoutExtension(path).Split('-')[0]
        + $"{ModelFileNames.GetExtension(path)}.index.json";

    /// <summary>Removes the quantisation and shard number. One repository may have several models.</summary>
    private static string GetGgufModel(string path)
    {
        path = path.Replace("fp16", "f16", StringComparison.OrdinalIgnoreCase);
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
