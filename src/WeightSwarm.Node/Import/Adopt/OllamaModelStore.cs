using System.Text.Json;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>
/// Reads Ollama's model store. <c>manifests/HOST/NAMESPACE/MODEL/TAG</c> lists a model's layers, which are stored in
/// <c>blobs</c> by SHA-256. This class assigns their file names, such as model.gguf for the weights.
/// </summary>
internal static class OllamaModelStore
{
    /// <summary>Prefix of layer media types in a manifest.</summary>
    public const string MediaTypePrefix = "application/vnd.ollama.image.";

    private const string DefaultRegistry = "registry.ollama.ai", HubHost = "hf.co", DefaultTag = "latest";
    private const int MaxTagLength = 80;

    private sealed record Layer(string Kind, string Name, string Sha256, long Bytes, bool IsDerived);

    public static bool IsStore(string folder) =>
        Directory.Exists(Path.Combine(folder, "manifests")) && Directory.Exists(Path.Combine(folder, "blobs"));

    /// <summary>
    /// Returns Ollama's name, hf.co/ORG/MODEL:TAG, for the path of a GGUF file in the Hugging Face model ORG/MODEL. The
    /// tag is the file name without the model's name.
    /// </summary>
    public static string FormatName(string model, string file)
    {
        var name = Path.GetFileNameWithoutExtension(file);
        var stem = GetStem(model.Split('/')[^1]);
        var rest = name.StartsWith(stem, StringComparison.OrdinalIgnoreCase) ? name[stem.Length..] : name;
        var tag = string.Concat(rest.TrimStart('-', '.', '_').Where(IsTagChar).Take(MaxTagLength));
        return $"{HubHost}/{model}:{(tag.Length > 0 ? tag : DefaultTag)}";
    }

    /// <summary>Whether a file of a model is its template, parameters, licence or the like.</summary>
    public static bool IsMetadata(DiscoveredModelFile file) =>
        Path.GetExtension(file.Path) is ".json" or ".txt" || file.Path.StartsWith("LICENSE", StringComparison.Ordinal);

    /// <summary>Returns the relative path of the manifest for an Ollama model name.</summary>
    public static string GetManifestPath(string name) => $"manifests/{name.Replace(':', '/')}";

    /// <summary>Returns the relative path of a blob.</summary>
    public static string GetBlobPath(string sha256) => $"blobs/sha256-{sha256}";

    /// <summary>Reads the models in a store folder. Tags with identical content yield one model.</summary>
    public static IEnumerable<DiscoveredModel> Read(ExternalToolModelFolder store, string folder) =>
        Directory.EnumerateFiles(Path.Combine(folder, "manifests"), "*", SearchOption.AllDirectories)
            .Where(path => !Path.GetFileName(path).StartsWith('.'))
            .OrderBy(path => Path.GetFileName(path) == DefaultTag).ThenBy(path => path, StringComparer.Ordinal)
            .Select(path => Read(store, folder, path)).OfType<DiscoveredModel>()
            .DistinctBy(model => $"{model.Name} {string.Join(' ', model.Files.Select(file => file.Sha256))}");

    private static DiscoveredModel? Read(ExternalToolModelFolder store, string folder, string manifest)
    {
        var segments = Path.GetRelativePath(Path.Combine(folder, "manifests"), manifest).Split('/');
        if (segments is not [var host, .., var model, var tag] || segments.Length < 4) return null;
        var space = segments[^3];
        var name = FormatName(host, space, model);
        var found = new DiscoveredModel { Store = store, Name = name, Path = manifest, IsPlain = false };
        if (ReadLayers(manifest) is not { } layers)
            return found with { Problem = $"'{manifest}' is not a readable manifest", HasWeights = true };
        found = found with
        {
            PrivateReason = layers.Exists(layer => layer.IsDerived) || WasCreatedHere(manifest)
                ? "appears to have been made with 'ollama create'"
                : host != DefaultRegistry && !PrivateModelDetector.IsPublicHost(host)
                    ? $"comes from the registry {host}" : "",
        };
        var isFromHub = host != DefaultRegistry;
        // Ollama generates the other layers; only the hub's files are the same for everyone.
        if (isFromHub) layers.RemoveAll(layer => layer.Kind is not ("model" or "projector" or "adapter"));
        var files = layers.Select(layer => new DiscoveredModelFile(
            GetFileName(layer, isFromHub ? GuessHubFileName(model, tag) : "model.gguf"), FindBlob(folder, layer.Sha256),
            layer.Bytes, layer.Sha256)).ToList();
        var weights = layers.Find(layer => layer.Kind == "model")?.Sha256;
        return found with
        {
            // A tag can be reassigned to a different model.
            Revision = weights is null ? "" : $"{tag}-{weights[..12]}",
            Source = $"{host}/{space}/{model}:{tag}",
            Licence = DetectLicence(files, FindBlob(folder, weights ?? "")),
            Files = [.. MakePathsUnique(files)],
            Missing = [.. files.Where(file => !File.Exists(file.FullPath)).Select(file => file.Path)],
            HasWeights = layers.Exists(layer => layer.Kind is "model" or "tensor"),
        };
    }

    /// <summary>Builds ORG/MODEL. Ollama-only models get an ORG that cannot clash with Hugging Face.</summary>
    private static string FormatName(string host, string space, string model)
    {
        var organisation = host != DefaultRegistry ? space : space == "library" ? "ollama" : $"ollama.{space}";
        return ModelName.Parse($"{organisation}/{model}", out _)?.ToString() ?? "";
    }

    // Manifests that Ollama creates end with a newline, even if no layer names its source.
    private static bool WasCreatedHere(string manifest) => SmallFileReader.ReadBytes(manifest) is var bytes
        && bytes.AsSpan().StartsWith("{\"schemaVersion\":2,\"mediaType\""u8) && bytes.AsSpan().EndsWith("}]}\n"u8);

    private static bool IsTagChar(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.';

    private static List<Layer>? ReadLayers(string manifest)
    {
        try
        {
            using var json = JsonDocument.Parse(SmallFileReader.ReadBytes(manifest));
            var root = json.RootElement;
            List<Layer> layers = [.. root.GetProperty("layers").EnumerateArray().Select(ParseLayer)];
            if (root.TryGetProperty("config", out var config)) layers.Add(ParseLayer(config) with { Kind = "config" });
            return layers.TrueForAll(layer => Core.Common.Values.Hash256.TryParseHex(layer.Sha256, out _))
                ? layers : null;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException
            or FormatException)
        {
            return null;
        }
    }

    private static Layer ParseLayer(JsonElement layer)
    {
        var media = layer.GetProperty("mediaType").GetString() ?? "";
        var name = layer.TryGetProperty("name", out var own) ? own.GetString() ?? "" : "";
        return new Layer(
            media.StartsWith(MediaTypePrefix, StringComparison.Ordinal) ? media[MediaTypePrefix.Length..] : media, name,
            (layer.GetProperty("digest").GetString() ?? "").Replace("sha256:", "", StringComparison.Ordinal),
            layer.GetProperty("size").GetInt64(), layer.TryGetProperty("from", out _));
    }

    private static string GetFileName(Layer layer, string weights) => layer.Kind switch
    {
        "model" => weights,
        "projector" or "adapter" => $"{layer.Kind}.gguf",
        "config" or "params" or "messages" => $"{layer.Kind}.json",
        "license" => "LICENSE",
        "template" or "system" or "prompt" => $"{layer.Kind}.txt",
        _ when ModelPath.Validate(layer.Name) is null => layer.Name,
        _ => $"layer-{layer.Sha256[..12]}",
    };

    /// <summary>Guesses the Hugging Face file name for a tag, as in Tiny-1B-Q4_K_M.gguf for Tiny-1B-GGUF.</summary>
    private static string GuessHubFileName(string model, string tag) =>
        tag == DefaultTag ? $"{GetStem(model)}.gguf" : $"{GetStem(model)}-{tag}.gguf";

    private static string GetStem(string model) =>
        model.EndsWith("-GGUF", StringComparison.OrdinalIgnoreCase) ? model[..^5] : model;

    /// <summary>Numbers the files when several layers have the same kind, such as two licences.</summary>
    private static IEnumerable<DiscoveredModelFile> MakePathsUnique(List<DiscoveredModelFile> files)
    {
        var paths = new PathCollisionDetector();
        foreach (var file in files)
        {
            var path = file.Path;
            for (var number = 2; paths.Add(path) is not null; number++)
                path = $"{Path.GetFileNameWithoutExtension(file.Path)}-{number}{Path.GetExtension(file.Path)}";
            yield return file with { Path = path };
        }
    }

    private static string FindBlob(string folder, string sha256)
    {
        var path = Path.Combine(folder, GetBlobPath(sha256));
        var older = Path.Combine(folder, "blobs", $"sha256:{sha256}");
        return !File.Exists(path) && File.Exists(older) ? older : path;
    }

    /// <summary>Detects the licence from the licence layers or, if there are none, from the GGUF header.</summary>
    private static string DetectLicence(List<DiscoveredModelFile> files, string weights)
    {
        var licences = files.Where(file => file.Path == "LICENSE")
            .Select(file => LicenceDetector.FromTextFile(file.FullPath)).ToList();
        if (licences.Count == 0) return LicenceDetector.FromGguf(weights, default) ?? "";
        return licences.Contains(null) ? "" : string.Join(" AND ", licences.Distinct());
    }
}
