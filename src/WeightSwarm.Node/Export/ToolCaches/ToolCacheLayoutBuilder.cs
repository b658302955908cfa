using System.Security.Cryptography;
using System.Text.Json;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Adopt;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Export.ToolCaches;

/// <summary>
/// Builds the folder layouts that Hugging Face clients, LM Studio and Ollama expect in their model caches. The
/// <c>adopt</c> command reads the same layouts.
/// </summary>
public static class ToolCacheLayoutBuilder
{
    private const string Gguf = ".gguf";

    /// <summary>Builds the layout of the cache that Hugging Face clients share, for the selected files.</summary>
    public static ToolCacheLayout CreateForHubCache(LocateReply model, IEnumerable<LocatedFileInfo> files)
    {
        var repository = HuggingFaceCache.GetRepositoryName(model.Model.Name);
        return new ToolCacheLayout(
            [
                .. files.Select(file => new ToolCacheFile(
                    file, $"{repository}/{HuggingFaceCache.GetBlobPath(file.Blob)}",
                    $"{repository}/{HuggingFaceCache.GetSnapshotPath(model.Commit, file.Path)}")),
            ],
            model.Newest
                ? [new ToolCacheMetadataFile(
                    $"{repository}/{HuggingFaceCache.MainRef}", model.Commit, model.Commit, IsRequired: false)]
                : [],
            model.Model.Name);
    }

    /// <summary>Builds LM Studio's layout, with one folder per model, for the selected files.</summary>
    public static ToolCacheLayout CreateForLmStudio(LocateReply model, IEnumerable<LocatedFileInfo> files)
    {
        var all = files.ToImmutableArray();
        // LM Studio does not search subfolders, but other weight formats need their paths preserved.
        var isFlat = all.All(IsGguf) && all.DistinctBy(GetFileName).Count() == all.Length;
        return new ToolCacheLayout(
            [.. all.Select(
                file => new ToolCacheFile(file, $"{model.Model.Name}/{(isFlat ? GetFileName(file) : file.Path)}"))],
            [], model.Model.Name);
    }

    /// <summary>Builds Ollama's blobs and manifest for a GGUF file and an optional GGUF vision projector.</summary>
    public static ToolCacheLayout CreateForOllama(
        LocateReply model, LocatedFileInfo weights, LocatedFileInfo? projector)
    {
        var name = OllamaModelStore.FormatName(model.Model.Name, weights.Path);
        var files = projector is null ? [weights] : ImmutableArray.Create(weights, projector);
        var config = BuildConfig(model.Architecture, files);
        var configHash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(config)));
        var manifest = BuildJson(json =>
        {
            json.WriteNumber("schemaVersion", 2);
            json.WriteString("mediaType", "application/vnd.docker.distribution.manifest.v2+json");
            json.WriteStartObject("config");
            WriteLayer(json, "application/vnd.docker.container.image.v1+json", configHash, (ulong)config.Length);
            json.WriteStartArray("layers");
            foreach (var file in files)
            {
                json.WriteStartObject();
                var kind = file == weights ? "model" : "projector";
                WriteLayer(json, OllamaModelStore.MediaTypePrefix + kind, file.Sha256, file.Bytes);
            }
            json.WriteEndArray();
        });
        return new ToolCacheLayout(
            [.. files.Select(file => new ToolCacheFile(file, OllamaModelStore.GetBlobPath(file.Sha256)))],
            [
                new ToolCacheMetadataFile(OllamaModelStore.GetBlobPath(configHash), config, config, IsRequired: true),
                new ToolCacheMetadataFile(
                    OllamaModelStore.GetManifestPath(name), manifest, weights.Sha256, IsRequired: true),
            ],
            name);
    }

    /// <summary>Whether a file is in GGUF format, which llama.cpp and the tools built on it load.</summary>
    public static bool IsGguf(LocatedFileInfo file) => file.Path.EndsWith(Gguf, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the files whose paths match any glob, with the same syntax as <c>restore</c>.</summary>
    public static IEnumerable<LocatedFileInfo> FilterByGlobs(
        IEnumerable<LocatedFileInfo> files, IEnumerable<string> globs)
    {
        // An empty or overlong pattern cannot match any file.
        var patterns = globs.Where(glob => glob.Length is > 0 and <= ModelPath.MaxPathBytes)
            .Select(glob => new FileGlob(glob)).ToList();
        return files.Where(file => patterns.Exists(pattern => pattern.Matches(file.Path)));
    }

    private static string GetFileName(LocatedFileInfo file) => file.Path.Split('/')[^1];

    private static string BuildConfig(string architecture, IEnumerable<LocatedFileInfo> files) => BuildJson(json =>
    {
        json.WriteString("model_format", "gguf");
        json.WriteString("model_family", architecture);
        json.WriteStartArray("model_families");
        json.WriteStringValue(architecture);
        json.WriteEndArray();
        json.WriteString("architecture", "amd64");
        json.WriteString("os", "linux");
        json.WriteStartObject("rootfs");
        json.WriteString("type", "layers");
        json.WriteStartArray("diff_ids");
        foreach (var file in files) json.WriteStringValue($"sha256:{file.Sha256}");
        json.WriteEndArray();
        json.WriteEndObject();
    });

    private static void WriteLayer(Utf8JsonWriter json, string media, string sha256, ulong bytes)
    {
        json.WriteString("mediaType", media);
        json.WriteString("digest", $"sha256:{sha256}");
        json.WriteNumber("size", bytes);
        json.WriteEndObject();
    }

    private static string BuildJson(Action<Utf8JsonWriter> fields)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            fields(json);
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(bytes.ToArray());
    }
}
