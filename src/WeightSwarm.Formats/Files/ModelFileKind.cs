using WeightSwarm.Core.Common.Names;
using static WeightSwarm.Core.Content.Weights.ModelFileNames;

namespace WeightSwarm.Formats.Files;

/// <summary>The kind of a model file, which determines how it is inspected.</summary>
public enum ModelFileKind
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
    /// <summary>A Python pickle file that is not inside an archive.</summary>
    Pickle,
    /// <summary>A file that loaders would treat as a pickle but that lacks the header of protocol 2 or newer.</summary>
    PossiblePickle,
    /// <summary>HDF5, as saved by older Keras. May contain Lambda layers.</summary>
    Hdf5,
    /// <summary>A tar archive containing pickles, as saved by NeMo and early versions of torch.</summary>
    Tar,
    /// <summary>A NumPy array, which may contain pickled objects.</summary>
    Numpy,
    /// <summary>A single compressed file, such as joblib writes.</summary>
    Compressed,
    /// <summary>Weights in a code-free format that is not inspected: Flax, TensorFlow Lite, older ggml.</summary>
    OtherWeights,
    /// <summary>Unrecognised content.</summary>
    Unknown,
}

/// <summary>Classifies files by their leading bytes where possible, otherwise by name.</summary>
public static class ModelFileClassifier
{
    /// <summary>
    /// Determines a file's kind from its relative path and its first <see cref="FileTypeSniffer.HeadBytes"/> bytes, or
    /// all if it is shorter. Pass no bytes to classify by name alone.
    /// </summary>
    public static ModelFileKind Classify(string path, ReadOnlySpan<byte> head)
    {
        var joinedPath = SplitFilePartName.Parse(path)?.OriginalPath ?? path;
        var kindByName = ClassifyByName(joinedPath);
        // For these kinds, the parser reports content that does not match the name.
        if (head.IsEmpty || kindByName is ModelFileKind.Safetensors or ModelFileKind.Gguf or ModelFileKind.ShardIndex
            or ModelFileKind.Config
            or ModelFileKind.Onnx) return kindByName;
        if (FileTypeSniffer.DetectKind(head, IsPickleExtension(GetExtension(joinedPath))) is { } kind) return kind;
        // Flax's msgpack files have no signature.
        if (kindByName is ModelFileKind.PossiblePickle || GetExtension(joinedPath) == ".msgpack") return kindByName;
        if (!FileTypeSniffer.IsHarmless(joinedPath, head)) return ModelFileKind.Unknown;
        return kindByName is ModelFileKind.OtherWeights ? kindByName : ModelFileKind.Other;
    }

    /// <summary>Whether files of this kind contain weights.</summary>
    public static bool IsWeights(ModelFileKind kind) =>
        kind is not (ModelFileKind.Other or ModelFileKind.ShardIndex or ModelFileKind.Config);

    /// <summary>Whether a zip archive's name shows that it was not written by a machine learning framework.</summary>
    public static bool IsForeignArchive(string path) => !IsPickledName(path) && GetExtension(path).Length > 0;

    /// <summary>Whether a file may contain weights, judging by its extension. Any archive may.</summary>
    public static bool IsWeightsName(string path) => IsWeights(ClassifyByName(path));

    /// <summary>
    /// Whether a file could be weights in any format, even an unknown one: its name is not that of documentation,
    /// configuration, code, a tokenizer or ExLlama's calibration data.
    /// </summary>
    public static bool MayBeWeights(string path)
    {
        var extension = GetExtension(path);
        var isAmbiguous = extension == ".model" && !WeightFileSelector.IsSideFile(path);
        if (IsConfigOrScriptName(path) && !isAmbiguous) return false;
        var hasOtherExtension = extension is ".md" or ".txt" or ".pdf" or ".html" or ".png" or ".jpg" or ".jpeg"
            or ".gif" or ".svg" or ".webp" or ".mp4" or ".jinja" or ".ipynb" or ".sh" or ".log" or ".csv" or ".parquet";
        var hasOtherName = ModelPath.GetFileName(path).ToLowerInvariant()
            is ['.', ..] or "license" or "licence" or "notice" or "cal_data.safetensors" or "hidden_states.safetensors";
        return !hasOtherExtension && !hasOtherName && !ChecksumListParser.IsList(path);
    }

    /// <summary>
    /// Whether a file that is named like binary weights contains text instead. Names that text files also use (.pt and
    /// most .bin names) never match. Takes the relative path and the first <see cref="FileTypeSniffer.HeadBytes"/>
    /// bytes, or the whole file if shorter.
    /// </summary>
    public static bool IsTextInWeightsFile(string path, ReadOnlySpan<byte> head)
    {
        if (head.IsEmpty || !PlainTextDetector.IsTextInAnyEncoding(head)) return false;
        var name = ModelPath.GetFileName(path).ToLowerInvariant();
        return GetExtension(name) is ".ckpt" or ".pth" or ".h5" or ".pdparams" or ".msgpack" or ".tflite"
            || (GetExtension(name) == ".bin" && (name.StartsWith("model", StringComparison.Ordinal)
                || name.Contains("pytorch_model", StringComparison.Ordinal)
                || name.StartsWith("adapter_model", StringComparison.Ordinal)));
    }

    /// <summary>
    /// Whether the path names a config, tokenizer or Python file. Callers inspect such files because a failed download
    /// may have saved a server's error page under that name.
    /// </summary>
    public static bool IsConfigOrScriptName(string path)
    {
        var name = ModelPath.GetFileName(path).ToLowerInvariant();
        return name is "vocab.txt" or "merges.txt" || GetExtension(name) is ".json" or ".model" or ".tiktoken"
            or ".spm" or ".vocab" or ".yaml" or ".yml" or ".py";
    }

    private static ModelFileKind ClassifyByName(string path)
    {
        var name = ModelPath.GetFileName(path);
        if (ShardFileName.Parse(name) is { StartsWithZero: true }) return ModelFileKind.Unknown;
        var extension = GetExtension(name);
        return extension switch
        {
            ".json" => ClassifyJson(name),
            ".safetensors" => ModelFileKind.Safetensors,
            ".gguf" => ModelFileKind.Gguf,
            ".onnx" => ModelFileKind.Onnx,
            ".h5" or ".hdf5" => ModelFileKind.Hdf5,
            ".npy" => ModelFileKind.Numpy,
            ".nemo" or ".tar" => ModelFileKind.Tar,
            ".msgpack" or ".tflite" => ModelFileKind.OtherWeights,
            ".zip" => ModelFileKind.Archive,
            ".gz" or ".tgz" or ".bz2" or ".xz" or ".zst" or ".7z" or ".rar" => ModelFileKind.Compressed,
            ".data" => name.Contains(".onnx", StringComparison.OrdinalIgnoreCase)
                ? ModelFileKind.Unknown : ModelFileKind.Other,
            ".onnx_data" or ".ot" or ".pb" or ".weights" or ".params" or ".pdiparams" or ".mlmodel"
                or ".caffemodel" or ".engine" or ".t7" => ModelFileKind.Unknown,
            _ => IsPickleExtension(extension) ? ModelFileKind.PossiblePickle : ModelFileKind.Other,
        };
    }

    private static ModelFileKind ClassifyJson(string name)
    {
        // The variant may come before or after "index", as in model.safetensors.index.fp16.json.
        if (name.Contains(".safetensors.index.", StringComparison.Ordinal)
            || name.Contains(".bin.index.", StringComparison.Ordinal))
            return ModelFileKind.ShardIndex;
        return name is "config.json" or "model_index.json" or "tokenizer_config.json" or "preprocessor_config.json"
            or "processor_config.json" or "adapter_config.json" ? ModelFileKind.Config : ModelFileKind.Other;
    }
}
