namespace WeightSwarm.Node.Import.Adopt;

/// <summary>Recognises weight files by name.</summary>
internal static class WeightFileNames
{
    private static readonly string[] _extensions =
        [".safetensors", ".gguf", ".onnx", ".ckpt", ".pth", ".nemo", ".llamafile"];

    /// <summary>Whether a file name almost certainly denotes weights.</summary>
    public static bool IsWeightFile(string path)
    {
        var name = Path.GetFileName(path);
        var extension = Path.GetExtension(name).ToLowerInvariant();
        return _extensions.Contains(extension)
            || extension == ".bin" && name.Contains("model", StringComparison.Ordinal);
    }
}
