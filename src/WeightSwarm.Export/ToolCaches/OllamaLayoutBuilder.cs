using System.Text.Json;
using WeightSwarm.Import.Adopt;
using WeightSwarm.V1;

namespace WeightSwarm.Export.ToolCaches;

/// <summary>Builds the blobs and the manifest with which Ollama runs a model. Does not read the disk.</summary>
public static class OllamaLayoutBuilder
{
    // Hugging Face serves these files in a repository's root as the layers of the same names.
    private static readonly string[] _hubLayers = ["template", "system", "params"];

    /// <summary>A layer of an Ollama manifest. Its content is <c>File</c>, or else <c>Text</c>.</summary>
    private sealed record Layer(string Kind, LocatedFileInfo? File, string Text = "", string Name = "")
    {
        public string Sha256 { get; } = File?.Sha256 ?? Hash256.Compute(Encoding.UTF8.GetBytes(Text)).ToString();

        public ulong Bytes => File?.Bytes ?? (ulong)Encoding.UTF8.GetByteCount(Text);
    }

    /// <summary>Whether a file of a Hugging Face repository becomes a layer beside any GGUF file.</summary>
    public static bool IsHubLayer(string path) => _hubLayers.Contains(path);

    /// <summary>Returns the first GGUF file or tensor of a model imported from Ollama; null for any other.</summary>
    public static LocatedFileInfo? FindAdoptedWeights(LocateReply model) => GetAdoptedName(model) is null ? null
        : ListAdoptedLayers(model).Find(layer => layer.Kind is OllamaLayerNames.Weights or OllamaLayerNames.Tensor)
            ?.File;

    /// <summary>
    /// Builds Ollama's folder layout for a GGUF file and an optional vision projector. A model imported from Ollama
    /// keeps its original name, tag and other layers. The manifest is the last of the generated metadata files
    /// (<see cref="ToolCacheLayout.Texts"/>).
    /// </summary>
    public static ToolCacheLayout Create(LocateReply model, LocatedFileInfo weights, LocatedFileInfo? projector)
    {
        var adopted = GetAdoptedName(model);
        var kept = model.OllamaSetups.FirstOrDefault(setup => setup.WeightsSha256 == weights.Sha256);
        // A model from Ollama's own registry contains all its layers.
        var setup = adopted is { IsInDefaultRegistry: true } ? null : kept;
        var name = OllamaModelName.Parse(setup?.Name ?? "") ?? adopted
            ?? OllamaModelName.FromHubFile(model.Model.Name, weights.Path);
        projector ??= model.Files.FirstOrDefault(file => file.Sha256 == setup?.ProjectorSha256);
        var layers = adopted is null ? [new(OllamaLayerNames.Weights, weights)] : ListAdoptedLayers(model);
        if (adopted is null && projector is not null) layers.Add(new Layer(OllamaLayerNames.Projector, projector));
        layers.AddRange(setup is null ? ListHubLayers(model).Where(_ => adopted is null)
            : setup.Layers.Select(layer => new Layer(layer.Kind, null, layer.Text)));
        // A manifest that Ollama pulled from Hugging Face has further layers, and is kept.
        var layout = Create(name, layers, model.Architecture, isExact: setup is not null || name.IsInDefaultRegistry);
        var otherTags = kept?.Name == name.ToString() ? kept.OtherTags.ToList() : [];
        var copies = model.Refs.Where(_ => adopted is not null).Union(otherTags)
            .Where(tag => tag != name.Tag).Select(tag => OllamaModelName.Parse($"{name with { Tag = tag }}"))
            .OfType<OllamaModelName>()
            .Select(other => layout.Texts[^1] with
            {
                Path = other.ManifestPath,
                OverridingPath = other.ManifestV2Path,
                OllamaName = other.ShortName,
                IsRequired = false,
            });
        return layout with { Texts = layout.Texts.InsertRange(layout.Texts.Length - 1, copies) };
    }

    private static ToolCacheLayout Create(OllamaModelName name, List<Layer> layers, string architecture, bool isExact)
    {
        var config = layers.Find(layer => layer.Kind == OllamaLayerNames.Config)
            ?? new Layer(OllamaLayerNames.Config, null, BuildConfig(architecture, layers.Select(one => one.Sha256)));
        layers.RemoveAll(layer => layer.Kind == OllamaLayerNames.Config);
        var blobs = layers.Append(config).DistinctBy(layer => layer.Sha256).ToLookup(layer => layer.File is null);
        var significant = isExact ? layers.Select(layer => layer.Sha256)
            : layers.Where(layer => layer.Kind == OllamaLayerNames.Projector)
                .Select(layer => OllamaLayerNames.MediaTypePrefix + layer.Kind).Append(layers[0].Sha256);
        return new ToolCacheLayout(
            [.. blobs[false].Select(blob => new ToolCacheFile(blob.File!, OllamaCacheReader.GetBlobPath(blob.Sha256)))],
            [
                .. blobs[true].Select(blob => new ToolCacheMetadataFile(
                    OllamaCacheReader.GetBlobPath(blob.Sha256), blob.Text, [blob.Text], IsRequired: true)),
                new ToolCacheMetadataFile(
                    name.ManifestPath, BuildManifest(config, layers), [.. significant], IsRequired: true)
                { OverridingPath = name.ManifestV2Path, OllamaName = name.ShortName },
            ],
            name.ShortName);
    }

    // Any curator can write the source, so it must not place a model under the name of another.
    private static OllamaModelName? GetAdoptedName(LocateReply model) =>
        OllamaModelName.Parse(model.Model.Source) is { } name && name.CatalogueName == model.Model.Name ? name : null;

    private static List<Layer> ListAdoptedLayers(LocateReply model)
    {
        var files = model.Files.ToDictionary(file => file.Path);
        var layers = OllamaLayerNames.ListLayers(files.Keys, model.OllamaLayers);
        // Weights that Ollama pulled from Hugging Face have that file's name, which older entries do not record.
        layers.AddRange(files.Keys.Except(layers.Select(layer => layer.Path))
            .Where(path => !files.ContainsKey("model.gguf") && ToolCacheLayoutBuilder.IsGguf(files[path]))
            .OrderBy(path => path.Length)
            .Select(path => new OllamaLayer { Path = path, Kind = OllamaLayerNames.Weights }).ToList());
        return [.. layers.OrderBy(layer => layer.Kind != OllamaLayerNames.Weights)
            .Select(layer => new Layer(layer.Kind, files[layer.Path], Name: layer.Name))];
    }

    private static IEnumerable<Layer> ListHubLayers(LocateReply model) =>
        _hubLayers.SelectMany(
            kind => model.Files.Where(file => file.Path == kind), (kind, file) => new Layer(kind, file));

    private static string BuildManifest(Layer config, List<Layer> layers) => BuildJson(json =>
    {
        json.WriteNumber("schemaVersion", 2);
        json.WriteString("mediaType", "application/vnd.docker.distribution.manifest.v2+json");
        json.WriteStartObject("config");
        WriteLayer(json, "application/vnd.docker.container.image.v1+json", config);
        json.WriteStartArray("layers");
        foreach (var layer in layers)
        {
            json.WriteStartObject();
            WriteLayer(json, (layer.Kind.Contains('/') ? "" : OllamaLayerNames.MediaTypePrefix) + layer.Kind, layer);
        }
        json.WriteEndArray();
    });

    /// <summary>Builds the configuration blob for the layers with these hashes.</summary>
    public static string BuildConfig(string architecture, IEnumerable<string> layers) => BuildJson(json =>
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
        foreach (var layer in layers) json.WriteStringValue($"sha256:{layer}");
        json.WriteEndArray();
        json.WriteEndObject();
    });

    private static void WriteLayer(Utf8JsonWriter json, string media, Layer layer)
    {
        json.WriteString("mediaType", media);
        json.WriteString("digest", $"sha256:{layer.Sha256}");
        json.WriteNumber("size", layer.Bytes);
        if (layer.Name.Length > 0) json.WriteString("name", layer.Name);
        json.WriteEndObject();
    }

    internal static string BuildJson(Action<Utf8JsonWriter> fields)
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
