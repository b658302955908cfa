namespace WeightSwarm.Core.Content.Weights;

/// <summary>What a file's name alone says about its safety.</summary>
public static class ModelFileNames
{
    /// <summary>Returns the extension in lower case with its dot, or an empty string.</summary>
    public static string GetExtension(string path)
    {
        var dot = path.LastIndexOf('.');
        return dot <= path.LastIndexOf('/') ? "" : path[dot..].ToLowerInvariant();
    }

    /// <summary>Whether the name indicates a script, program or library.</summary>
    public static bool IsCodeName(string path) => GetExtension(path) is ".py" or ".pyc" or ".pyd" or ".so" or ".dll"
        or ".dylib" or ".exe" or ".sh" or ".bat" or ".cmd" or ".ps1" or ".jar" or ".whl" or ".llamafile";

    /// <summary>Whether loaders treat a file with this name as containing pickles.</summary>
    public static bool IsPickledName(string path) =>
        IsPickleExtension(GetExtension(path)) || GetExtension(path) == ".nemo";

    /// <summary>Whether files with an extension, in lower case and with its dot, may contain pickles.</summary>
    public static bool IsPickleExtension(string extension) =>
        extension is ".bin" or ".pt" or ".pth" or ".pt2" or ".ptl"
        or ".ckpt" or ".pkl" or ".pickle" or ".joblib" or ".dill" or ".keras" or ".npz" or ".pdparams" or ".pdopt"
        or ".th" or ".sav";
}
