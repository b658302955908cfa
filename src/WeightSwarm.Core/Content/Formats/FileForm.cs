namespace WeightSwarm.Core.Content.Formats;

/// <summary>How a file of a model is to be looked at.</summary>
public enum FileForm
{
    /// <summary>Text, pictures and such: nothing to look at.</summary>
    Other,
    /// <summary>Weights with a header that can be checked.</summary>
    Safetensors,
    /// <summary>Weights with a header that can be checked.</summary>
    Gguf,
    /// <summary>Weights that may lie in other files, which it names.</summary>
    Onnx,
    /// <summary>Says which shard has which tensor.</summary>
    ShardIndex,
    /// <summary>Says the architecture.</summary>
    Config,
    /// <summary>A zip archive that may hold pickles: PyTorch's format, Keras', NumPy's.</summary>
    Archive,
    /// <summary>A pickle without an archive around it.</summary>
    Pickle,
    /// <summary>Loaders would take it for a pickle, and it does not start like one of protocol 2 or newer.</summary>
    PerhapsPickle,
    /// <summary>HDF5: what older Keras saves; may hold Lambda layers.</summary>
    Hdf5,
    /// <summary>What NeMo and the first versions of torch save; holds pickles.</summary>
    Tar,
    /// <summary>NumPy's array, which may be one of pickled objects.</summary>
    Numpy,
    /// <summary>One compressed file, such as joblib's.</summary>
    Packed,
    /// <summary>Numbers without code, of a form that is not looked into: Flax, TensorFlow Lite, older ggml.</summary>
    OtherWeights,
    /// <summary>Bytes that are not understood here.</summary>
    Unknown,
}

/// <summary>Tells forms apart: by the first bytes wherever they say it, else by the name.</summary>
public static class FileForms
{
    /// <summary>The form of a file.</summary>
    /// <param name="path">Relative.</param>
    /// <param name="head">Its first <see cref="FileSignature.HeadBytes"/> bytes, or all; none: the name alone.</param>
    public static FileForm Of(string path, ReadOnlySpan<byte> head)
    {
        var whole = PartName.Parse(path)?.Whole ?? path;
        var named = OfName(whole);
        // Of these the parser says what is wrong with a file that only has the name.
        if (head.IsEmpty || named is FileForm.Safetensors or FileForm.Gguf or FileForm.ShardIndex or FileForm.Config
            or FileForm.Onnx) return named;
        if (FileSignature.Form(head, IsPickled(Extension(whole))) is { } form) return form;
        // Flax's messages have no sign of their own.
        if (named is FileForm.PerhapsPickle || Extension(whole) == ".msgpack") return named;
        if (!FileSignature.IsHarmless(whole, head)) return FileForm.Unknown;
        return named is FileForm.OtherWeights ? named : FileForm.Other;
    }

    /// <summary>Whether files of the form hold weights.</summary>
    public static bool IsWeights(FileForm form) =>
        form is not (FileForm.Other or FileForm.ShardIndex or FileForm.Config);

    /// <summary>Whether loaders take a file of that name for pickles.</summary>
    public static bool IsPickledName(string path) => IsPickled(Extension(path)) || Extension(path) == ".nemo";

    /// <summary>Whether a zip archive is by its name none that loaders of weights write.</summary>
    public static bool IsForeignArchive(string path) => !IsPickledName(path) && Extension(path).Length > 0;

    /// <summary>Whether a name is that of weights or of an archive, whatever is in it.</summary>
    public static bool IsWeightsName(string path) => IsWeights(OfName(path));

    /// <summary>
    /// Whether a file is text under a name that only weights have; .bin and .pt are names of texts as well.
    /// </summary>
    /// <param name="path">Relative.</param>
    /// <param name="head">Its first <see cref="FileSignature.HeadBytes"/> bytes, or all.</param>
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
    /// Whether only programs write the file, so that a web page or an error under its name is never meant to be there.
    /// </summary>
    public static bool IsWrittenByPrograms(string path)
    {
        var name = path[(path.LastIndexOf('/') + 1)..].ToLowerInvariant();
        return name is "vocab.txt" or "merges.txt" || Extension(name) is ".json" or ".model" or ".tiktoken"
            or ".spm" or ".vocab" or ".yaml" or ".yml" or ".py";
    }

    /// <summary>Whether a name is that of a script, program or library.</summary>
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
        // The variant stands before or behind "index": model.safetensors.index.fp16.json.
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
