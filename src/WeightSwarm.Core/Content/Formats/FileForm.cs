namespace WeightSwarm.Core.Content.Formats;

/// <summary>The kind of a model file, which determines how it is inspected.</summary>
public enum FileForm
{
    /// <summary>Text, images and other files that need no inspection.</summary>
    Other,
    /// <summary>Safetensors weights, whose header can be validated.</summary>
    Safetensors,
    /// <summary>GGUF weights, whose header can be validated.</summary>
    Gguf,
    /// <summary>An ONNX model, which may refer to weights in other files.</summary>
    Onnx,
    /// <summary>An index that maps tensors to shards.</summary>
    ShardIndex,
    /// <summary>A config file that declares the architecture.</summary>
    Config,
    /// <summary>A zip archive that may contain pickles, as written by PyTorch, Keras and NumPy.</summary>
    Archive,
    /// <summary>A bare pickle.</summary>
    Pickle,
    /// <summary>A file that loaders would treat as a pickle but that lacks the header of protocol 2 or newer.</summary>
    PerhapsPickle,
    /// <summary>HDF5, as saved by older Keras. May contain Lambda layers.</summary>
    Hdf5,
    /// <summary>A tar archive containing pickles, as saved by NeMo and early versions of torch.</summary>
    Tar,
    /// <summary>A NumPy array, which may contain pickled objects.</summary>
    Numpy,
    /// <summary>A single compressed file, such as joblib writes.</summary>
    Packed,
    /// <summary>Weights in a code-free format that is not inspected: Flax, TensorFlow Lite, older ggml.</summary>
    OtherWeights,
    /// <summary>Unrecognised content.</summary>
    Unknown,
}

/// <summary>Classifies files by their leading bytes where possible, otherwise by name.</summary>
public static class FileForms
{
    /// <summary>Determines a file's kind.</summary>
    /// <param name="path">Relative path.</param>
    /// <param name="head">Its first <see cref="FileSignature.HeadBytes"/> bytes, or all if shorter. Empty to classify
    /// by name.</param>
    public static FileForm Of(string path, ReadOnlySpan<byte> head)
    {
        var whole = PartName.Parse(path)?.Whole ?? path;
        var named = OfName(whole);
        // For these kinds, the parser reports content that does not match the name.
        if (head.IsEmpty || named is FileForm.Safetensors or FileForm.Gguf or FileForm.ShardIndex or FileForm.Config
            or FileForm.Onnx) return named;
        if (FileSignature.Form(head, IsPickled(Extension(whole))) is { } form) return form;
        // Flax's msgpack files have no signature.
        if (named is FileForm.PerhapsPickle || Extension(whole) == ".msgpack") return named;
        if (!FileSignature.IsHarmless(whole, head)) return FileForm.Unknown;
        return named is FileForm.OtherWeights ? named : FileForm.Other;
    }

    /// <summary>Whether files of this kind contain weights.</summary>
    public static bool IsWeights(FileForm form) =>
        form is not (FileForm.Other or FileForm.ShardIndex or FileForm.Config);

    /// <summary>Whether loaders treat a file with this name as containing pickles.</summary>
    public static bool IsPickledName(string path) => IsPickled(Extension(path)) || Extension(path) == ".nemo";

    /// <summary>Whether a zip archive's name shows that no weight loader wrote it.</summary>
    public static bool IsForeignArchive(string path) => !IsPickledName(path) && Extension(path).Length > 0;

    /// <summary>Whether the name alone indicates weights or an archive.</summary>
    public static bool IsWeightsName(string path) => IsWeights(OfName(path));

    /// <summary>
    /// Whether a file contains text although its name is used only for weights. Names ending in .bin or .pt are also
    /// used for text.
    /// </summary>
    /// <param name="path">Relative path.</param>
    /// <param name="head">Its first <see cref="FileSignature.HeadBytes"/> bytes, or all if shorter.</param>
    public static bool IsTextForWeights(string path, ReadOnlySpan<byte> head)
    {
        if (head.IsEmpty || !PlainText.IsOfAnyEncoding(head)) return false;
        var name = path[(path.LastIndexOf('/') + 1)..].ToLowerInvariant();
        return Extension(name) is ".ckpt" or ".pth" or ".h5" or ".pdparams" or ".msgpack" or ".tflite"
            || Extension(name) == ".bin" && (name.StartsWith("model", StringComparison.Ordinal)
                || name.Contains("pytorch_model", StringComparison.Ordinal)
                || name.StartsWith("adapter_model", StringComparison.Ordinal));
    }

    /// <summary>
    /// Whether the file is always machine-generated, so a web page or error message in it is a mistake.
    /// </summary>
    public static bool IsWrittenByPrograms(string path)
    {
        var name = path[(path.LastIndexOf('/') + 1)..].ToLowerInvariant();
        return name is "vocab.txt" or "merges.txt" || Extension(name) is ".json" or ".model" or ".tiktoken"
            or ".spm" or ".vocab" or ".yaml" or ".yml" or ".py";
    }

    /// <summary>Whether the name indicates a script, program or library.</summary>
    public static bool IsCodeName(string path) => Extension(path) is ".py" or ".pyc" or ".pyd" or ".so" or ".dll"
        or ".dylib" or ".exe" or ".sh" or ".bat" or ".cmd" or ".ps1" or ".jar" or ".whl" or ".llamafile";

    private static FileForm OfName(string path)
    {
        var name = path[(path.LastIndexOf('/') + 1)..];
        if (ShardName.Parse(name) is { StartsWithZero: true }) return FileForm.Unknown;
        var extension = Extension(name);
        return extension switch
        {
            ".json" => Json(name),
            ".safetensors" => FileForm.Safetensors,
            ".gguf" => FileForm.Gguf,
            ".onnx" => FileForm.Onnx,
            ".h5" or ".hdf5" => FileForm.Hdf5,
            ".npy" => FileForm.Numpy,
            ".nemo" or ".tar" => FileForm.Tar,
            ".msgpack" or ".tflite" => FileForm.OtherWeights,
            ".zip" => FileForm.Archive,
            ".gz" or ".tgz" or ".bz2" or ".xz" or ".zst" or ".7z" or ".rar" => FileForm.Packed,
            ".data" => name.Contains(".onnx", StringComparison.OrdinalIgnoreCase) ? FileForm.Unknown : FileForm.Other,
            ".onnx_data" or ".ot" or ".pb" or ".weights" or ".params" or ".pdiparams" or ".mlmodel"
                or ".caffemodel" or ".engine" or ".t7" => FileForm.Unknown,
            _ => IsPickled(extension) ? FileForm.PerhapsPickle : FileForm.Other,
        };
    }

    private static string Extension(string path)
    {
        var dot = path.LastIndexOf('.');
        return dot <= path.LastIndexOf('/') ? "" : path[dot..].ToLowerInvariant();
    }

    private static FileForm Json(string name)
    {
        // The variant may come before or after "index", as in model.safetensors.index.fp16.json.
        if (name.Contains(".safetensors.index.", StringComparison.Ordinal)
            || name.Contains(".bin.index.", StringComparison.Ordinal))
            return FileForm.ShardIndex;
        return name is "config.json" or "model_index.json" or "tokenizer_config.json" or "preprocessor_config.json"
            or "processor_config.json" or "adapter_config.json" ? FileForm.Config : FileForm.Other;
    }

    private static bool IsPickled(string extension) => extension is ".bin" or ".pt" or ".pth" or ".pt2" or ".ptl"
        or ".ckpt" or ".pkl" or ".pickle" or ".joblib" or ".dill" or ".keras" or ".npz" or ".pdparams" or ".pdopt"
        or ".th" or ".sav";
}
