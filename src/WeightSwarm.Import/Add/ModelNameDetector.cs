using System.Text.RegularExpressions;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Detects the name of a model in an ordinary folder from a clone's remote, text-generation-webui's metadata, the model
/// card's mention of its own repository, or an ORG/MODEL download path.
/// </summary>
internal static partial class ModelNameDetector
{
    private const int MaxCardBytes = 1 << 20;

    // Common folder names that should not be mistaken for an organisation.
    private static readonly string[] _commonFolders =
    [
        "models", "model", "weights", "checkpoints", "checkpoint", "downloads", "download", "data", "home", "users",
        "tmp", "temp", "mnt", "media", "srv", "opt", "var", "root", "hub", "cache", "llm", "llms", "ai", "ml",
        "huggingface", "hf", "gguf", "safetensors", "desktop", "documents", "src", "projects", "workspace", "work",
        "snapshots", "output", "outputs", "loras", "lora", "diffusers", "unet", "vae", "disk", "backup", "storage",
    ];

    /// <summary>Returns ORG/MODEL, or null if nothing in the folder or its location states it.</summary>
    public static string? Detect(string folder)
    {
        if (ModelScopeHubCache.FindName(folder) is { } cached) return cached;
        if (GitCloneReader.ReadRemote(folder) is { } remote
            && ValidateName(ModelReference.Parse(remote).Name) is { } cloned)
            return cloned;
        if (FromWebUiMetadata(folder) is { } written) return written;
        var folderName = Path.GetFileName(folder);
        if (ValidateName(folderName.Replace("--", "/", StringComparison.Ordinal)) is { } split) return split;
        return FromCard(folder, folderName) ?? (LmStudioRegex().IsMatch(folder) ? FromPath(folder) : null);
    }

    private static string? FromWebUiMetadata(string folder)
    {
        var url = BoundedFileReader.ReadLines(Path.Combine(folder, "huggingface-metadata.txt"))
            .FirstOrDefault(line => line.StartsWith("url:", StringComparison.Ordinal));
        return url is null ? null : ValidateName(ModelReference.Parse(url[4..]).Name);
    }

    /// <summary>Returns the one ORG/MODEL name in the model card whose MODEL is the folder's name, or null.</summary>
    private static string? FromCard(string folder, string folderName)
    {
        var card = ModelCardReader.Find(folder);
        if (card is null || folderName.Length < 3) return null;
        var mention = new Regex(
            $@"(?<![\w.-])[A-Za-z0-9][\w.-]{{0,95}}/{Regex.Escape(folderName)}(?![\w-]|\.\w)", RegexOptions.IgnoreCase);
        // Cards also mention the folder to download to, as in "--local-dir pretrained_models/MODEL".
        var byLocal = BoundedFileReader.ReadLines(card, MaxCardBytes)
            .SelectMany(line => mention.Matches(line).Select(match => (match.Value, IsLocal:
                LocalPathRegex().IsMatch(line.AsSpan(0, match.Index))
                || HubNameParser.Parse(match.Value) is null)))
            .ToLookup(found => found.IsLocal, found => ValidateName(found.Value));
        var names = byLocal[false].Except(byLocal[true], StringComparer.OrdinalIgnoreCase).OfType<string>().ToList();
        return names is [var only] ? only : null;
    }

    /// <summary>
    /// Guesses ORG/MODEL from the path that a Hugging Face client downloaded to; else null. The client does not record
    /// the name, and its user can choose any folder.
    /// </summary>
    public static string? Guess(string folder) => Directory.Exists(Path.Combine(folder, ".cache", "huggingface"))
        || Directory.Exists(Path.Combine(folder, ".huggingface")) ? FromPath(folder) : null;

    private static string? FromPath(string folder)
    {
        var parent = Path.GetFileName(Path.GetDirectoryName(folder)) ?? "";
        var isHome = Path.GetFileName(Path.GetDirectoryName(Path.GetDirectoryName(folder))) == "home";
        return !isHome && !_commonFolders.Contains(parent, StringComparer.OrdinalIgnoreCase)
            ? ValidateName($"{parent}/{Path.GetFileName(folder)}")
            : null;
    }

    private static string? ValidateName(string name) =>
        ModelName.Parse(name, out _) is { Organisation: not ("datasets" or "spaces") } valid ? valid.ToString() : null;

    [GeneratedRegex("""([.~]/|dir[ ="']{1,4}|\.git )$""", RegexOptions.RightToLeft)]
    private static partial Regex LocalPathRegex();

    [GeneratedRegex(@"/\.?lm-?studio/(hub/)?models/[^/]+/[^/]+$", RegexOptions.IgnoreCase)]
    private static partial Regex LmStudioRegex();
}
