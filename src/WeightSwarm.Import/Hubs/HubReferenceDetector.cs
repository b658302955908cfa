using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Import.Hubs;

/// <summary>Distinguishes Hugging Face model references from other user input.</summary>
public static class HubReferenceDetector
{
    private static readonly string[] _schemes = ["hf:", "http://", "https://"];

    /// <summary>Whether a text is [datasets/][ORG/]NAME[@REVISION][:QUANTISATION] or a page URL.</summary>
    public static bool IsModelReference(string text) =>
        _schemes.Any(scheme => text.StartsWith(scheme, StringComparison.OrdinalIgnoreCase))
            || (text is not ([] or ['/' or '.' or '~', ..])
                && DatasetName.GetId(ModelReference.Parse(text.TrimEnd(':')).SplitTag().Reference.Name) is var name
                && ModelName.Parse(IsSingleWord(name, text) ? $"x/{name}" : name, out _) is not null);

    // Early models have no organisation. A trailing slash or the extension of a weight file marks a path.
    private static bool IsSingleWord(string name, string text) =>
        !name.Contains('/', StringComparison.Ordinal) && !text.EndsWith('/')
        && !text.Contains("--", StringComparison.Ordinal) && !ModelFileNames.IsWeightsName(text);

    /// <summary>The file or folder of the repository that a URL points at; empty if there is none.</summary>
    public static string GetPath(string text) => ModelReference.Parse(text).Path;
}
