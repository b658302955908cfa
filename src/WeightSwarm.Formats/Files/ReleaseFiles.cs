using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Formats.Files;

/// <summary>Judges by names and sizes which files make up a release, and whether their upload has finished.</summary>
public static class ReleaseFiles
{
    // Smaller files of an unknown type are usually samples for the model card.
    private const long MinUnknownWeightBytes = 100_000_000;

    private static readonly string[] _tokenizers = ["token", "vocab", "merges", "spiece", "sentencepiece", "tekken"];

    /// <summary>Whether a file holds weights, rather than a tokenizer or a small piece of training state.</summary>
    public static bool IsWeights(string path, long bytes) => ModelFileClassifier.MayBeWeights(path)
        && (bytes >= MinUnknownWeightBytes || ModelFileClassifier.IsWeightsName(path)
            && (!WeightFileSelector.IsSideFile(path) || HasWord(path, "adapter", "lora", "mmproj")));

    /// <summary>Whether a file other than the weights is neither configuration, code nor a licence.</summary>
    public static bool IsDocumentation(string path) => path[0] == '.'
        || !ModelFileClassifier.IsConfigOrScriptName(path) && !HasWord(path, ".jinja", "license", "licence", "notice");

    /// <summary>Whether a file other than the weights is probably needed to load the model.</summary>
    public static bool IsLoaderFile(string path) => !IsDocumentation(path) && !HasWord(path, "licen")
        && (HasWord(path, _tokenizers) || !path.Contains('/') && HasWord(path, ".py")
            || HasWord(path, "config", "params", "index", "model", "modules", "template", "process"));

    /// <summary>Returns a key that the shards of one set of weights share.</summary>
    public static string GetShardSet(string path) => WeightFileSelector.GetSetKey(path);

    /// <summary>
    /// Names a file that releases of this kind nearly always have, but this one lacks; null if there is none. Unlike
    /// <see cref="ModelCompleteness"/>, this is a guess, which justifies only a delay.
    /// </summary>
    public static string? FindExpectedFile(IReadOnlyCollection<string> paths)
    {
        var loaders = paths.Where(IsLoaderFile).ToList();
        if (loaders.Count == 0 && !paths.Any(path => HasWord(path, ".gguf"))) return "configuration";
        if (!loaders.Exists(path => HasWord(path, ".index."))
            && paths.Any(path => HasWord(path, ".safetensors") && ShardFileName.Parse(path) is { Total: > 1 }))
            return "shard index";
        return paths.Contains("generation_config.json") && !loaders.Exists(path => HasWord(path, _tokenizers))
            ? "tokenizer" : null;
    }

    private static bool HasWord(string path, params string[] words) =>
        words.Any(word => ModelPath.GetFileName(path).Contains(word, StringComparison.OrdinalIgnoreCase));
}
