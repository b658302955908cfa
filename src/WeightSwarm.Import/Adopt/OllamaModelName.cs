using WeightSwarm.Import.Add;

namespace WeightSwarm.Import.Adopt;

/// <summary>Ollama's full name for a model: HOST/NAMESPACE/MODEL:TAG.</summary>
public sealed record OllamaModelName(string Host, string Namespace, string Model, string Tag)
{
    internal const string DefaultTag = "latest";

    private const string DefaultRegistry = "registry.ollama.ai", Library = "library", HubHost = "hf.co";
    private const string DefaultHostV2 = "ollama.com";
    private const int MaxTagLength = 80;

    /// <summary>Whether the model is in Ollama's own registry, or was created locally.</summary>
    public bool IsInDefaultRegistry => Host == DefaultRegistry;

    /// <summary>Whether the host is Ollama's own registry or a known public hub.</summary>
    internal bool IsPublic => IsInDefaultRegistry || GitCloneReader.IsPublicHost(Host);

    /// <summary>The name as Ollama lists it, without the default host and namespace.</summary>
    public string ShortName =>
        !IsInDefaultRegistry ? ToString() : Namespace == Library ? $"{Model}:{Tag}" : $"{Namespace}/{Model}:{Tag}";

    /// <summary>The manifest's path, relative to Ollama's model folder.</summary>
    public string ManifestPath => $"manifests/{Host}/{Namespace}/{Model}/{Tag}";

    /// <summary>The path that Ollama 0.40 and later read before <see cref="ManifestPath"/>.</summary>
    public string ManifestV2Path =>
        $"manifests-v2/{(IsInDefaultRegistry ? DefaultHostV2 : Uri.EscapeDataString(Host))}/{Namespace}/{Model}/{Tag}";

    /// <summary>
    /// The name under which the model is catalogued, as ORG/MODEL; empty if that name would be invalid. For models in
    /// Ollama's own registry, ORG is "ollama" or "ollama.NAMESPACE", to keep them apart from Hugging Face models.
    /// </summary>
    public string CatalogueName => ModelName.Parse(
        $"{(!IsInDefaultRegistry ? Namespace : Namespace == Library ? "ollama" : $"ollama.{Namespace}")}/{Model}",
        out _)?.ToString() ?? "";

    /// <summary>The usual prefix of the model's file names: its name without a trailing "-GGUF".</summary>
    internal string Stem => Model.EndsWith("-GGUF", StringComparison.OrdinalIgnoreCase) ? Model[..^5] : Model;

    /// <summary>Returns the name for a manifest's path, relative to Ollama's folder; null if it is too short.</summary>
    internal static OllamaModelName? FromManifestPath(string path) =>
        path.Split('/') is [var root, var host, .., var space, var model, var tag] ? new(
            root == "manifests" ? host : host == DefaultHostV2 ? DefaultRegistry : Uri.UnescapeDataString(host),
            space, model, tag) : null;

    /// <summary>Parses a full name. Returns null unless every part is safe in a path and in a command.</summary>
    public static OllamaModelName? Parse(string text) =>
        text.Split('/') is [var host, var space, var last] && last.Split(':') is [var model, var tag]
            && host.Split(':').Concat([space, model, tag]).All(IsValidPart)
            ? new OllamaModelName(host, space, model, tag) : null;

    /// <summary>
    /// Returns Ollama's name for a GGUF file of a Hugging Face model: Tiny-Q4_K_M.gguf of org/Tiny-GGUF gives
    /// hf.co/org/Tiny-GGUF:Q4_K_M.
    /// </summary>
    public static OllamaModelName FromHubFile(string model, string file)
    {
        var slash = model.LastIndexOf('/');
        var name = new OllamaModelName(HubHost, model[..Math.Max(slash, 0)], model[(slash + 1)..], DefaultTag);
        var rest = Path.GetFileNameWithoutExtension(file);
        if (rest.StartsWith(name.Stem, StringComparison.OrdinalIgnoreCase)) rest = rest[name.Stem.Length..];
        var tag = string.Concat(rest.TrimStart('-', '.', '_').Where(IsNameChar).Take(MaxTagLength));
        return tag.Length > 0 ? name with { Tag = tag } : name;
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Host}/{Namespace}/{Model}:{Tag}";

    private static bool IsValidPart(string part) => part is [not ('.' or '-'), ..] && part.All(IsNameChar);

    private static bool IsNameChar(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.';
}
