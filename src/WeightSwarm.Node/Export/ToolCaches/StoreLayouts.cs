using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Adopt;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Export.ToolCaches;

/// <summary>How other programs lay out their models: what <c>adopt</c> reads, the other way round.</summary>
public static class StoreLayouts
{
    private const string Gguf = ".gguf";

    /// <summary>The cache that the clients of the Hugging Face hub share.</summary>
    /// <param name="model">The model.</param>
    /// <param name="files">Those of its files that are wanted.</param>
    public static StoreLayout HubCacheOf(LocateReply model, IEnumerable<LocatedFileInfo> files)
    {
        var repository = HubCache.RepositoryFor(model.Model.Name);
        return new StoreLayout(
            [
                .. files.Select(file => new StoredFile(
                    file, $"{repository}/{HubCache.BlobAt(file.Blob)}",
                    $"{repository}/{HubCache.SnapshotAt(model.Commit, file.Path)}")),
            ],
            model.Newest
                ? [new StoredText($"{repository}/{HubCache.Main}", model.Commit, model.Commit, IsNeeded: false)]
                : [],
            model.Model.Name);
    }

    /// <summary>LM Studio's folder, in which each model's files lie side by side.</summary>
    /// <param name="model">The model.</param>
    /// <param name="files">Those of its files that are wanted.</param>
    public static StoreLayout LmStudioOf(LocateReply model, IEnumerable<LocatedFileInfo> files)
    {
        var all = files.ToImmutableArray();
        // It looks no deeper; weights of other formats need their files where they are.
        var isFlat = all.All(IsGguf) && all.DistinctBy(NameOf).Count() == all.Length;
        return new StoreLayout(
            [.. all.Select(file => new StoredFile(file, $"{model.Model.Name}/{(isFlat ? NameOf(file) : file.Path)}"))],
            [], model.Model.Name);
    }

    /// <summary>Ollama's store: blobs, and a manifest that says which of them are a model.</summary>
    /// <param name="model">The model.</param>
    /// <param name="weights">The one GGUF file.</param>
    /// <param name="projector">What has it see images, a GGUF file, too; null for none.</param>
    public static StoreLayout OllamaOf(LocateReply model, LocatedFileInfo weights, LocatedFileInfo? projector)
    {
        var name = OllamaStore.NameOf(model.Model.Name, weights.Path);
        var files = projector is null ? [weights] : ImmutableArray.Create(weights, projector);
        var config = ConfigOf(model.Architecture, files);
        var configHash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(config)));
        var manifest = JsonOf(json =>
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
                WriteLayer(json, OllamaStore.Media + kind, file.Sha256, file.Bytes);
            }
            json.WriteEndArray();
        });
        return new StoreLayout(
            [.. files.Select(file => new StoredFile(file, OllamaStore.BlobAt(file.Sha256)))],
            [
                new StoredText(OllamaStore.BlobAt(configHash), config, config, IsNeeded: true),
                new StoredText(OllamaStore.ManifestAt(name), manifest, weights.Sha256, IsNeeded: true),
            ],
            name);
    }

    /// <summary>Whether a file is one of those that llama.cpp and all that is built on it load.</summary>
    public static bool IsGguf(LocatedFileInfo file) => file.Path.EndsWith(Gguf, StringComparison.OrdinalIgnoreCase);

    /// <summary>Those whose paths match a glob, as <c>restore</c> reads them.</summary>
    public static IEnumerable<LocatedFileInfo> Matching(IEnumerable<LocatedFileInfo> files, IEnumerable<string> globs)
    {
        // Anything else names no file.
        var patterns = globs.Where(glob => glob.Length is > 0 and <= ModelPath.LongestPath)
            .Select(glob => new FileGlob(glob)).ToList();
        return files.Where(file => patterns.Exists(pattern => pattern.Matches(file.Path)));
    }

    private static string NameOf(LocatedFileInfo file) => file.Path.Split('/')[^1];

    private static string ConfigOf(string architecture, IEnumerable<LocatedFileInfo> files) => JsonOf(json =>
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

    private static string JsonOf(Action<Utf8JsonWriter> fields)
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
