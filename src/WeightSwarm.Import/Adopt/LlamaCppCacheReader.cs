using System.Text.Json;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// Reads the cache that llama.cpp used before it adopted the Hugging Face cache: one folder of files named
/// ORG_MODEL_FILE, with the ETag in FILE.etag or the URL in FILE.json, and for some a manifest=ORG=MODEL=TAG.json.
/// </summary>
internal static class LlamaCppCacheReader
{
    private const string ManifestPrefix = "manifest=", InProgressSuffix = ".downloadInProgress";

    // Suffixes that only llama.cpp uses.
    private static readonly string[] _suffixes = [".gguf.etag", ".gguf.json", ".gguf" + InProgressSuffix];

    /// <param name="Model">ORG/MODEL; empty if unknown.</param>
    /// <param name="File">Path within the model.</param>
    private sealed record ModelAndFileName(string Model, string File);

    private sealed record CachedFile(string FullPath, ModelAndFileName Name);

    public static bool IsCache(string folder) => Directory.EnumerateFiles(folder).Any(file =>
        Path.GetFileName(file).StartsWith(ManifestPrefix, StringComparison.Ordinal)
        || Array.Exists(_suffixes, suffix => file.EndsWith(suffix, StringComparison.Ordinal)));

    /// <summary>Reads a cache's models. A model is one file or a set of shards, plus its image projector.</summary>
    public static IEnumerable<DiscoveredModel> Read(ToolCacheFolder store, string folder)
    {
        var names = Directory.EnumerateFiles(folder, ManifestPrefix + "*").SelectMany(ReadManifest)
            .DistinctBy(listed => listed.Flat).ToDictionary(listed => listed.Flat, listed => listed.Name);
        var files = Directory.EnumerateFiles(folder)
            .Select(path => path.EndsWith(InProgressSuffix, StringComparison.Ordinal)
                ? path[..^InProgressSuffix.Length] : path)
            .Where(path => path.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase)).Distinct()
            .Order(StringComparer.Ordinal).Select(path => new CachedFile(path, ResolveName(path, names)))
            .ToLookup(IsProjector);
        return files[false]
            .GroupBy(file => (file.Name.Model, Set: ShardFileName.Parse(file.Name.File)?.SetKey ?? file.Name.File))
            .Select(set => Read(store, set.Key.Model, [
                .. set, .. files[true].Where(file => file.Name.Model == set.Key.Model && file.Name.Model.Length > 0)]));
    }

    private static bool IsProjector(CachedFile file) =>
        Path.GetFileName(file.Name.File).Contains("mmproj", StringComparison.OrdinalIgnoreCase);

    private static DiscoveredModel Read(ToolCacheFolder store, string model, ImmutableArray<CachedFile> set)
    {
        var present = set.Where(file => File.Exists(file.FullPath)).ToList();
        return new DiscoveredModel
        {
            Store = store,
            Name = model,
            Path = set[0].FullPath,
            IsPlain = false,
            HasWeights = true,
            Licence = LicenceDetector.FromGguf(set[0].FullPath, default) ?? "",
            Files =
            [
                .. present.Select(file => new DiscoveredModelFile(
                    file.Name.File, file.FullPath, new FileInfo(file.FullPath).Length, ReadEtagHash(file.FullPath))),
            ],
            Missing =
            [
                .. WeightShardFileInventory.FromPaths(present.Select(file => file.Name.File)).Missing
                    .Union(set.Except(present).Select(file => file.Name.File)),
            ],
        };
    }

    /// <summary>
    /// Recovers a cached file's model and original name. Its name in the cache joins them with '_', which is ambiguous.
    /// </summary>
    private static ModelAndFileName ResolveName(string path, Dictionary<string, ModelAndFileName> listed)
    {
        var flat = Path.GetFileName(path);
        if (listed.TryGetValue(flat, out var name)) return name;
        if (ShardFileName.Parse(flat) is { } shard && listed.TryGetValue(shard.GetSiblingPath(1), out var first))
            return first with { File = ShardFileName.Parse(first.File)?.GetSiblingPath(shard.Number) ?? flat };
        if (GetString(ReadJson(path + ".json"), "url") is { Length: > 0 } url
            && ModelName.Parse(ModelReference.Parse(url).Name, out _) is { } address)
            return new ModelAndFileName(address.ToString(), url[(url.LastIndexOf('/') + 1)..]);
        return new ModelAndFileName("", flat);
    }

    private static IEnumerable<(string Flat, ModelAndFileName Name)> ReadManifest(string manifest)
    {
        var parts = Path.GetFileNameWithoutExtension(manifest)[ManifestPrefix.Length..].Split('=')[..^1];
        // Organisation names rarely contain '_'.
        var model = parts.Length == 1 ? parts[0].Split('_', 2) : parts;
        if (ModelName.Parse(string.Join('/', model), out _) is not { } name) yield break;
        foreach (var kind in new[] { "ggufFile", "mmprojFile" })
            if (ReadJson(manifest) is { ValueKind: JsonValueKind.Object } json
                && json.TryGetProperty(kind, out var file)
                && GetString(file, "rfilename") is { Length: > 0 } path && ModelPath.Validate(path) is null)
                yield return ($"{string.Join('_', model)}_{Path.GetFileName(path)}",
                    new ModelAndFileName(name.ToString(), path));
    }

    private static string ReadEtagHash(string path)
    {
        var tag = BoundedFileReader.ReadLines(path + ".etag").FirstOrDefault("").Trim('"');
        return Hash256.TryParseHex(tag, out _) ? tag : "";
    }

    private static JsonElement ReadJson(string path)
    {
        try
        {
            using var json = JsonDocument.Parse(Encoding.UTF8.GetString(BoundedFileReader.ReadStart(path)));
            return json.RootElement.Clone();
        }
        catch (JsonException)
        {
            return default;
        }
    }

    private static string GetString(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var value)
            && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
}
