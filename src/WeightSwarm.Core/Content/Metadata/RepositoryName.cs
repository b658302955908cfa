using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>
/// Reads names of models on a hub from where programs write either such a name or a path on the disk of whoever made
/// the model.
/// </summary>
internal static class RepositoryName
{
    private const int LongestText = 1024;
    private const string CachePrefix = "models--", CheckpointPrefix = "checkpoint-";

    private static readonly string[] _hubs =
    [
        "https://huggingface.co/", "http://huggingface.co/", "https://www.huggingface.co/", "https://hf.co/", "hf:",
    ];

    // In front of a slash these are folders, and no organisations.
    private static readonly string[] _folders =
    [
        "base", "base_model", "base_models", "cache", "checkpoint", "checkpoints", "ckpt", "ckpts", "content", "data",
        "downloads", "experiments", "exp", "home", "llm", "llms", "logs", "lora", "mnt", "model", "models", "out",
        "output", "outputs", "pretrained", "pretrained_models", "result", "results", "root", "runs", "save", "saved",
        "saved_models", "saves", "tmp", "train", "weights", "work", "workspace",
    ];

    /// <summary>ORG/MODEL; null for a path, and for whatever else is no name.</summary>
    public static string? Of(string text)
    {
        text = text.Trim();
        if (text.Length is 0 or > LongestText) return null;
        // A hub's cache says in its paths what lies in it.
        if (text.Split('/', '\\').FirstOrDefault(part => part.StartsWith(CachePrefix, StringComparison.Ordinal)) is
            { } cached) text = cached;
        else if (!IsOnHub(text) && (text[0] is '/' or '.' or '~' || text.AsSpan().IndexOfAny('\\', ':') >= 0))
            return null;
        var name = ModelName.Parse(OldNames.Today(ModelAddress.Of(text).Name), out _);
        return name is null || _folders.Contains(name.Organisation.ToLowerInvariant())
            || name.Model.StartsWith(CheckpointPrefix, StringComparison.OrdinalIgnoreCase) ? null : name.ToString();
    }

    private static bool IsOnHub(string text) =>
        _hubs.Any(hub => text.StartsWith(hub, StringComparison.OrdinalIgnoreCase));
}
