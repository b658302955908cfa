using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Distinguishes Hugging Face model references from other user input.</summary>
public static class HuggingFaceReferenceDetector
{
    private static readonly string[] _schemes = ["hf:", "http://", "https://"];

    /// <summary>Whether a text is ORG/MODEL, with or without a revision, or a page URL.</summary>
    public static bool IsModelReference(string text) =>
        _schemes.Any(scheme => text.StartsWith(scheme, StringComparison.OrdinalIgnoreCase))
            || text is not ([] or ['/' or '.' or '~', ..])
                && ModelName.Parse(ModelReference.Parse(text).Name, out _) is not null;

    /// <summary>The file or folder of the repository that a URL points at; empty if there is none.</summary>
    public static string GetPath(string text) => ModelReference.Parse(text).Path;
}
