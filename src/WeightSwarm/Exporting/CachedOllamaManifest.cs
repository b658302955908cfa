using WeightSwarm.Export.ToolCaches;
using WeightSwarm.Import.Adopt;

namespace WeightSwarm.Cli.Exporting;

/// <summary>The hashes of the configuration and layers in an Ollama manifest.</summary>
internal sealed record CachedOllamaManifest(string Config, IReadOnlyList<(string Kind, string Sha256)> Layers)
{
    /// <summary>Parses a manifest. One in an unknown format has no layers.</summary>
    public static CachedOllamaManifest Parse(string text)
    {
        var layers = Read(text, root => root.GetProperty("layers").EnumerateArray()
            .Select(layer => ($"{layer.GetProperty("mediaType")}".Split('.')[^1], GetHash(layer))).ToList());
        return new(Read(text, root => GetHash(root.GetProperty("config"))) ?? "", layers ?? []);
    }

    /// <summary>Lists the kinds of the layers that only one of the manifests has, such as "template".</summary>
    public IEnumerable<string> ListChangedKinds(CachedOllamaManifest other) =>
        other.Layers.Except(Layers).Concat(Layers.Except(other.Layers)).Select(layer => layer.Kind).Distinct();

    public bool HasWeightsOf(CachedOllamaManifest other) =>
        !ListChangedKinds(other).Any(kind => kind is OllamaLayerNames.Weights or OllamaLayerNames.Tensor);

    /// <summary>
    /// Whether WeightSwarm wrote it and nobody has changed it. Ollama and the hubs write other configurations.
    /// </summary>
    public bool IsFromExport(ExportFolder folder)
    {
        if (!Hash256.TryParseHex(Config, out _)) return false;
        var config = folder.ReadText(OllamaCacheReader.GetBlobPath(Config)) ?? "";
        var architecture = Read(config, root => $"{root.GetProperty("model_family")}") ?? "";
        return config == OllamaLayoutBuilder.BuildConfig(architecture, Layers.Select(layer => layer.Sha256));
    }

    private static string GetHash(JsonElement layer) => $"{layer.GetProperty("digest")}".Split(':')[^1];

    private static T? Read<T>(string text, Func<JsonElement, T> read)
        where T : class
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            return read(json.RootElement);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return null;
        }
    }
}
