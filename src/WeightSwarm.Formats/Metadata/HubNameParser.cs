using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Formats.Metadata;

/// <summary>
/// Extracts Hugging Face model names from config values that may hold either a name or a path on the author's disk.
/// </summary>
public static class HubNameParser
{
    private const int MaxTextLength = 1024;
    private const string CachePrefix = "models--", CheckpointPrefix = "checkpoint-";

    private static readonly string[] _hubPrefixes =
    [
        "https://huggingface.co/", "http://huggingface.co/", "https://www.huggingface.co/", "https://hf.co/", "hf:",
    ];

    // Common folder names, which are not treated as organisations.
    private static readonly string[] _folders =
    [
        "base", "base_model", "base_models", "cache", "checkpoint", "checkpoints", "ckpt", "ckpts", "content", "data",
        "downloads", "experiments", "exp", "home", "llm", "llms", "logs", "lora", "mnt", "model", "models", "out",
        "output", "outputs", "pretrained", "pretrained_models", "result", "results", "root", "runs", "save", "saved",
        "saved_models", "saves", "tmp", "train", "weights", "work", "workspace",
    ];

    /// <summary>Returns ORG/MODEL, or null for a local path or any other text.</summary>
    public static string? Parse(string text)
    {
        text = text.Trim();
        if (text.Length is 0 or > MaxTextLength) return null;
        // A path into a Hugging Face cache contains the model's name.
        if (text.Split('/', '\\').FirstOrDefault(part => part.StartsWith(CachePrefix, StringComparison.Ordinal)) is
            { } cached) text = cached;
        else if (!IsHubUrl(text) && (text[0] is '/' or '.' or '~' || text.AsSpan().IndexOfAny('\\', ':') >= 0))
            return null;
        var name = ModelName.Parse(LegacyModelNames.Resolve(ModelReference.Parse(text).Name), out _);
        return name is null || _folders.Contains(name.Organisation.ToLowerInvariant())
            || name.Model.StartsWith(CheckpointPrefix, StringComparison.OrdinalIgnoreCase) ? null : name.ToString();
    }

    private static bool IsHubUrl(string text) =>
        _hubPrefixes.Any(hub => text.StartsWith(hub, StringComparison.OrdinalIgnoreCase));
}
