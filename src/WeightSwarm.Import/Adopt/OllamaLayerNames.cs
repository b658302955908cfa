using WeightSwarm.V1;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// Maps Ollama layer types to the file names under which the layers are shared, and back. The names are part of the
/// info-hash, so they must not change.
/// </summary>
public static class OllamaLayerNames
{
    /// <summary>Prefix of layer media types in a manifest; the kind follows it.</summary>
    public const string MediaTypePrefix = "application/vnd.ollama.image.";

    /// <summary>The last part of a layer's media type.</summary>
    public const string Weights = "model", Projector = "projector", Adapter = "adapter", Config = "config";

    /// <summary>The kind of a single tensor's layer, and the file name prefix for layers without a name.</summary>
    public const string Tensor = "tensor", UnnamedPrefix = "layer-";

    // In the order in which Ollama usually lists them.
    private static readonly (string Kind, string File)[] _layers =
    [
        (Weights, "model.gguf"), (Projector, "projector.gguf"), (Adapter, "adapter.gguf"), ("prompt", "prompt.txt"),
        ("template", "template.txt"), ("system", "system.txt"), ("license", "LICENSE"), ("params", "params.json"),
        ("messages", "messages.json"), (Config, "config.json"),
    ];

    /// <summary>Returns the file name for a kind of layer; null if the kind is unknown.</summary>
    public static string? GetFileName(string kind) => Array.Find(_layers, layer => layer.Kind == kind).File;

    /// <summary>Numbers a file name, as in LICENSE-2, for models with several layers of the same type.</summary>
    internal static string AddNumber(string path, int number) =>
        $"{Path.GetFileNameWithoutExtension(path)}-{number}{Path.GetExtension(path)}";

    /// <summary>Whether layers of this kind hold text and not weights.</summary>
    internal static bool IsText(string kind) =>
        kind is not (Weights or Projector or Adapter) && GetFileName(kind) is not null;

    /// <summary>
    /// Returns the layers of a model's files, in manifest order. <paramref name="recorded"/> is untrusted, and
    /// overrides what the names imply. Entries record only what this method gets wrong, so its rules must not change.
    /// </summary>
    public static List<OllamaLayer> ListLayers(IEnumerable<string> files, IEnumerable<OllamaLayer> recorded)
    {
        var paths = new SortedSet<string>(files, StringComparer.Ordinal);
        var layers = new OrderedDictionary<string, OllamaLayer>(StringComparer.Ordinal);
        foreach (var (kind, file) in _layers)
        {
            var numbered = Enumerable.Range(1, paths.Count).Select(n => n == 1 ? file : AddNumber(file, n))
                .TakeWhile(paths.Contains).ToList();
            // The image's configuration is numbered after the model's own config.json.
            foreach (var path in kind == Config ? numbered.TakeLast(1) : numbered)
                layers[path] = new() { Path = path, Kind = kind };
        }

        // A model without a GGUF file has a named layer for each tensor and each JSON file.
        if (!paths.Any(path => Path.GetExtension(path) == ".gguf"))
            foreach (var path in paths.Where(path => !path.StartsWith(UnnamedPrefix, StringComparison.Ordinal)))
            {
                var kind = Path.GetExtension(path) == ".json" ? "json" : Tensor;
                layers.TryAdd(path, new() { Path = path, Kind = kind, Name = path });
            }

        // Ollama may use a layer's name as a path.
        foreach (var layer in recorded.Where(layer => paths.Contains(layer.Path)))
            if (layer.Name.Split('/', '\\') is var parts and not ["", _, ..] && !parts.Contains(".."))
                layers[layer.Path] = layer;
        return [.. layers.Values];
    }
}
