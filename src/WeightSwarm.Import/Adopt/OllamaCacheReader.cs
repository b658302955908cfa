using System.Text.Json;
using WeightSwarm.Import.Add;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// Reads Ollama's model store. <c>manifests/HOST/NAMESPACE/MODEL/TAG</c> lists a model's layers, which are stored in
/// <c>blobs</c> by SHA-256. <see cref="OllamaLayerNames"/> assigns their file names. Since Ollama 0.40,
/// <c>manifests-v2</c> takes precedence.
/// </summary>
public static class OllamaCacheReader
{
    private const int MaxTextBytes = 256 << 10, MaxRecordedLayerBytes = 8 << 10;
    private static readonly string[] _manifestFolders = ["manifests-v2", "manifests"];

    private sealed record Layer(string Kind, string Name, string Sha256, long Bytes, bool IsDerived);

    internal static bool IsStore(string folder) =>
        ListManifestFolders(folder).Any() && Directory.Exists(Path.Combine(folder, "blobs"));

    /// <summary>Whether a file of a model is its template, parameters, licence or the like.</summary>
    internal static bool IsMetadata(DiscoveredModelFile file) =>
        Path.GetExtension(file.Path) is ".json" or ".txt" || file.Path.StartsWith("LICENSE", StringComparison.Ordinal);

    /// <summary>Returns a blob's path relative to Ollama's model folder.</summary>
    public static string GetBlobPath(string sha256) => $"blobs/sha256-{sha256}";

    /// <summary>Reads the models in a store folder. Tags with identical content yield one model.</summary>
    internal static IEnumerable<DiscoveredModel> Read(ToolCacheFolder store, string folder) =>
        ListManifestFolders(folder).SelectMany(root => Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories))
            .Select(path => (Path: path, Name: OllamaModelName.FromManifestPath(Path.GetRelativePath(folder, path))!))
            .Where(one => one.Name is { Tag: not ['.', ..] }).DistinctBy(one => one.Name)
            .OrderBy(one => one.Name.Tag == OllamaModelName.DefaultTag)
            .ThenBy(one => one.Name.ManifestPath, StringComparer.Ordinal)
            .Select(one => Read(store, folder, one.Path, one.Name))
            .GroupBy(model => $"{model.Name} {string.Join(' ', model.Files.Select(file => file.Sha256))}")
            .Select(MergeTags);

    private static IEnumerable<string> ListManifestFolders(string folder) =>
        _manifestFolders.Select(name => Path.Combine(folder, name)).Where(Directory.Exists);

    private static DiscoveredModel MergeTags(IEnumerable<DiscoveredModel> same)
    {
        var model = same.First() with { Tags = [.. same.SelectMany(other => other.Tags).Distinct()] };
        model.OllamaSetup?.OtherTags.AddRange(model.Tags.Skip(1));
        return model;
    }

    private static DiscoveredModel Read(ToolCacheFolder store, string folder, string manifest, OllamaModelName name)
    {
        var found = new DiscoveredModel { Store = store, Name = name.CatalogueName, Path = manifest, IsPlain = false };
        if (ReadLayers(folder, manifest) is not { } layers)
            return found with { Problem = $"'{manifest}' is not a readable manifest", HasWeights = true };
        // A pull also leaves a manifest for older versions of Ollama.
        var isOnlyV2 = manifest == Path.Combine(folder, name.ManifestV2Path)
            && !File.Exists(Path.Combine(folder, name.ManifestPath));
        found = layers.Exists(layer => layer.IsDerived) || isOnlyV2 || WasCreatedHere(manifest)
            ? found with { PrivateReason = "appears to have been made with 'ollama create'" }
            : found with
            {
                PrivateReason = name.IsPublic ? "" : $"comes from the registry {name.Host}, which may be private",
                OllamaSetup = ReadSetup(name, layers, folder),
            };
        var weights = layers.Find(layer => layer.Kind == "model")?.Sha256;
        // Ollama generates the other layers; only Hugging Face's files are the same for everyone.
        if (!name.IsInDefaultRegistry && weights is not null)
            layers.RemoveAll(layer => layer.Kind is not ("model" or "projector" or "adapter"));
        var files = layers.Select(layer => new DiscoveredModelFile(
            GetFileName(layer, name), FindBlob(folder, layer.Sha256), layer.Bytes, layer.Sha256)).ToList();
        var unique = MakePathsUnique(files).ToImmutableArray();
        var recorded = layers
            .Zip(unique, (layer, file) => new OllamaLayer { Path = file.Path, Kind = layer.Kind, Name = layer.Name })
            .Except(OllamaLayerNames.ListLayers(unique.Select(file => file.Path), [])).ToImmutableArray();
        return found with
        {
            // A tag can be reassigned to a different model.
            Revision = weights is null ? "" : $"{name.Tag}-{weights[..12]}",
            OllamaName = name.ToString(),
            Tags = [name.Tag],
            Licence = DetectLicence(files, FindBlob(folder, weights ?? "")),
            Files = unique,
            OllamaLayers = recorded,
            Problem = recorded.Sum(layer => layer.CalculateSize()) <= MaxRecordedLayerBytes ? ""
                : $"'{manifest}' has {recorded.Length} layers of unknown types, too many to record for export; " +
                    "add the model from its original repository instead",
            Missing = [.. files.Where(file => !File.Exists(file.FullPath)).Select(file => file.Path)],
            HasWeights = layers.Exists(layer => layer.Kind is "model" or "tensor"),
        };
    }

    /// <summary>Reads the layers that hold text. Returns null if one is damaged or too large.</summary>
    private static OllamaSetupInfo? ReadSetup(OllamaModelName name, List<Layer> layers, string folder)
    {
        var setup = new OllamaSetupInfo
        {
            Name = name.ToString(),
            WeightsSha256 = layers.Find(layer => layer.Kind == OllamaLayerNames.Weights)?.Sha256 ?? "",
            ProjectorSha256 = layers.Find(layer => layer.Kind == OllamaLayerNames.Projector)?.Sha256 ?? "",
        };
        // A model from Ollama's own registry is catalogued with all its layers.
        if (name.IsInDefaultRegistry) return setup;
        foreach (var layer in layers.Where(layer => OllamaLayerNames.IsText(layer.Kind)))
        {
            var text = Encoding.UTF8.GetString(
                BoundedFileReader.ReadStart(FindBlob(folder, layer.Sha256), MaxTextBytes));
            if (Hash256.Compute(Encoding.UTF8.GetBytes(text)).ToString() != layer.Sha256) return null;
            setup.Layers.Add(new OllamaLayerInfo { Kind = layer.Kind, Text = text });
        }
        return setup;
    }

    // Manifests that Ollama creates end with a newline, even if no layer names its source.
    private static bool WasCreatedHere(string manifest) => BoundedFileReader.ReadStart(manifest) is var bytes
        && bytes.AsSpan().StartsWith("{\"schemaVersion\":2,\"mediaType\""u8) && bytes.AsSpan().EndsWith("}]}\n"u8);

    private static List<Layer>? ReadLayers(string folder, string manifest, bool isChild = false)
    {
        try
        {
            using var json = JsonDocument.Parse(BoundedFileReader.ReadStart(manifest));
            var root = json.RootElement;
            if (!isChild && root.TryGetProperty("manifests", out var list))
            {
                // A list has a manifest for each runner. That for ggml is the one that older versions pull.
                root = list.EnumerateArray().Where(one => GetBlob(one) is not { } blob || File.Exists(blob))
                    .OrderByDescending(one => one.TryGetProperty("runner", out var name) && name.ValueEquals("ggml"))
                    .First();
                if (GetBlob(root) is { } child) return ReadLayers(folder, child, isChild: true);
            }

            // Ollama 0.40 lists manifests as layers, only so that older versions do not delete their blobs.
            List<Layer> layers = [.. root.GetProperty("layers").EnumerateArray().Select(ParseLayer)
                .Where(layer => !layer.Kind.Contains(".manifest.", StringComparison.Ordinal))];
            if (root.TryGetProperty("config", out var config)) layers.Add(ParseLayer(config) with { Kind = "config" });
            return layers.TrueForAll(layer => Hash256.TryParseHex(layer.Sha256, out _)) ? layers : null;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException
            or FormatException)
        {
            return null;
        }

        string? GetBlob(JsonElement child) => child.TryGetProperty("digest", out var digest)
            && Hash256.TryParseHex(digest.ToString().Split(':')[^1], out var hash) ? FindBlob(folder, $"{hash}") : null;
    }

    private static Layer ParseLayer(JsonElement layer)
    {
        const string Prefix = OllamaLayerNames.MediaTypePrefix;
        var media = layer.GetProperty("mediaType").GetString() ?? "";
        var name = layer.TryGetProperty("name", out var own) ? own.GetString() ?? "" : "";
        return new Layer(
            media.StartsWith(Prefix, StringComparison.Ordinal) ? media[Prefix.Length..] : media, name,
            (layer.GetProperty("digest").GetString() ?? "").Replace("sha256:", "", StringComparison.Ordinal),
            layer.GetProperty("size").GetInt64(), layer.TryGetProperty("from", out _));
    }

    private static string GetFileName(Layer layer, OllamaModelName name) =>
        layer.Kind == OllamaLayerNames.Weights && !name.IsInDefaultRegistry ? GuessHubFileName(name)
        : OllamaLayerNames.GetFileName(layer.Kind)
            ?? (ModelPath.Validate(layer.Name) is null ? layer.Name
                : OllamaLayerNames.UnnamedPrefix + layer.Sha256[..12]);

    /// <summary>Guesses the Hugging Face file name for a tag, as in Tiny-1B-Q4_K_M.gguf for Tiny-1B-GGUF.</summary>
    private static string GuessHubFileName(OllamaModelName name) =>
        name.Tag == OllamaModelName.DefaultTag ? $"{name.Stem}.gguf" : $"{name.Stem}-{name.Tag}.gguf";

    /// <summary>Adds a number to each repeated file name, so that a second LICENSE becomes LICENSE-2.</summary>
    private static IEnumerable<DiscoveredModelFile> MakePathsUnique(List<DiscoveredModelFile> files)
    {
        var paths = new PathCollisionDetector();
        foreach (var file in files)
        {
            var path = file.Path;
            for (var number = 2; paths.Add(path) is not null; number++)
                path = OllamaLayerNames.AddNumber(file.Path, number);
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
