namespace WeightSwarm.Node.Import.Adopt;

/// <summary>Tells folders with a model from others by the names in them.</summary>
internal static class WeightNames
{
    private static readonly string[] _endings =
        [".safetensors", ".gguf", ".onnx", ".ckpt", ".pth", ".nemo", ".llamafile"];

    /// <summary>Whether a name is that of weights, and of hardly anything else.</summary>
    public static bool IsOne(string path)
    {
        var name = Path.GetFileName(path);
        var ending = Path.GetExtension(name).ToLowerInvariant();
        return _endings.Contains(ending) || ending == ".bin" && name.Contains("model", StringComparison.Ordinal);
    }
}
