namespace WeightSwarm.Node.Import.Adopt;

/// <summary>
/// Maps Ollama layer types to the file names under which the layers are shared, and back. The names are part of the
/// info-hash, so they must not change.
/// </summary>
internal static class OllamaLayerNames
{
    /// <summary>Prefix of layer media types in a manifest; the kind follows it.</summary>
    public const string MediaTypePrefix = "application/vnd.ollama.image.";

    public const string Weights = "model", Projector = "projector", Adapter = "adapter", Config = "config";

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
    public static string AddNumber(string path, int number) =>
        $"{Path.GetFileNameWithoutExtension(path)}-{number}{Path.GetExtension(path)}";

    /// <summary>Whether layers of this kind hold text and not weights.</summary>
    public static bool IsText(string kind) =>
        kind is not (Weights or Projector or Adapter) && GetFileName(kind) is not null;

    /// <summary>Returns the layer type and path of each file that is an Ollama layer, in manifest order.</summary>
    public static IEnumerable<(string Kind, string Path)> ListLayers(IReadOnlyCollection<string> paths) =>
        _layers.SelectMany(layer => Enumerable.Range(1, paths.Count)
            .Select(number => number == 1 ? layer.File : AddNumber(layer.File, number))
            .TakeWhile(paths.Contains).Select(path => (layer.Kind, path)));
}
