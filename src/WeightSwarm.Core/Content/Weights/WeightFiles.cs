using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Weights;

/// <summary>Judges by names and sizes whether a repository has a model in it.</summary>
public static class WeightFiles
{
    // Smaller files of an unknown type are usually samples for the model card.
    private const long MinUnknownWeightBytes = 100_000_000;

    /// <summary>Whether a file holds weights, rather than a tokenizer or a small piece of training state.</summary>
    public static bool IsWeights(string path, long bytes) => ModelFileNames.MayBeWeights(path)
        && (bytes >= MinUnknownWeightBytes || (ModelFileNames.IsWeightsName(path)
            && (!ModelFileNames.IsSideFile(path) || HasWord(path, "adapter", "lora", "mmproj"))));

    private static bool HasWord(string path, params string[] words) =>
        words.Any(word => ModelPath.GetFileName(path).Contains(word, StringComparison.OrdinalIgnoreCase));
}
