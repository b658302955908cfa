namespace WeightSwarm.Node.Import.Adopt;

/// <summary>Recognises weight files by name.</summary>
internal static class WeightNames
{
    private static readonly string[] _endings =
        [".safetensors", ".gguf", ".onnx", ".ckpt", ".pth", ".nemo", ".llamafile"];

    /// <summary>Whether a file name almost certainly denotes weights.</summary>
    public static bool IsOne(string path)
    {
        var name = Path.GetFileName(path);
        var ending = Path.GetExtension(name).ToLowerInvariant();
        return _endings.Contains(ending) || ending == ".bin" && name.Contains("model", StringComparison.Ordinal);
    }
}
