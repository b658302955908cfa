namespace WeightSwarm.Node.Import.Adopt;

/// <summary>
/// Maps the kinds of Ollama's layers to the file names of an adopted model, and back. The names are part of the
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

    /// <summary>Returns the name of the second or a later file of one kind, as in LICENSE-2.</summary>
    public static string AddNumber(string path, int number) =>
        $"{Path.GetFileNameWithoutExtension(path)}-{number}{Path.GetExtension(path)}";

    /// <summary>Whether layers of this kind hold text and not weights.</summary>
    public static bool IsText(string kind) =>
        kind is not (Weights or Projector or Adapter) && GetFileName(kind) is not null;

    /// <summary>Lists the kinds and paths of the layers among an adopted model's files, in manifest order.</summary>
    public static IEnumerable<(string Kind, string Path)> ListLayers(IReadOnlyCollection<string> paths) =>
        _layers.SelectMany(layer => Enumerable.Range(1, paths.Count)
            .Select(number => number == 1 ? layer.File : AddNumber(layer.File, number))
            .TakeWhile(paths.Contains).Select(path => (layer.Kind, path)));
}
