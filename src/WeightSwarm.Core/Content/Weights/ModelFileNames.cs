using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Weights;

/// <summary>Determines a file's kind and safety from its name alone.</summary>
public static class ModelFileNames
{
    private static readonly string[] _sideFiles =
    [
        "adapter_", "training_args", "optimizer", "scheduler", "rng_state", "scaler", "mmproj", "imatrix", "mtp-",
        "tokenizer", "vocab", "embeddings", "lora",
    ];

    /// <summary>Returns the extension in lower case with its dot, or an empty string.</summary>
    public static string GetExtension(string path)
    {
        var dot = path.LastIndexOf('.');
        return dot <= path.LastIndexOf('/') ? "" : path[dot..].ToLowerInvariant();
    }

    /// <summary>Whether the name indicates a script, program or library.</summary>
    public static bool IsCodeName(string path) => GetExtension(path) is ".py" or ".pyc" or ".pyd" or ".so" or ".dll"
        or ".dylib" or ".exe" or ".sh" or ".bat" or ".cmd" or ".ps1" or ".jar" or ".whl" or ".llamafile";

    /// <summary>Whether the name indicates a document, picture or log, which only people read.</summary>
    public static bool IsDocumentationName(string path) => GetExtension(path) is ".md" or ".pdf" or ".html" or ".png"
        or ".jpg" or ".jpeg" or ".gif" or ".svg" or ".webp" or ".mp4" or ".ipynb" or ".log";

    /// <summary>Whether loaders treat a file with this name as containing pickles.</summary>
    public static bool IsPickledName(string path) =>
        IsPickleExtension(GetExtension(path)) || GetExtension(path) == ".nemo";

    /// <summary>Whether files with an extension, in lower case and with its dot, may contain pickles.</summary>
    public static bool IsPickleExtension(string extension) =>
        extension is ".bin" or ".pt" or ".pth" or ".pt2" or ".ptl"
        or ".ckpt" or ".pkl" or ".pickle" or ".joblib" or ".dill" or ".keras" or ".npz" or ".pdparams" or ".pdopt"
        or ".th" or ".sav";

    /// <summary>Whether files of this kind contain weights.</summary>
    public static bool IsWeights(ModelFileKind kind) =>
        kind is not (ModelFileKind.Other or ModelFileKind.ShardIndex or ModelFileKind.Config);

    /// <summary>Whether a file may contain weights, judging by its extension. Any archive may.</summary>
    public static bool IsWeightsName(string path) => IsWeights(ClassifyByName(path));

    /// <summary>
    /// Whether a file could be weights in any format, even an unknown one: its name is not that of documentation,
    /// configuration, code, a tokenizer or ExLlama's calibration data.
    /// </summary>
    public static bool MayBeWeights(string path)
    {
        var extension = GetExtension(path);
        var isAmbiguous = extension == ".model" && !IsSideFile(path);
        if (IsConfigOrScriptName(path) && !isAmbiguous) return false;
        var hasOtherExtension = IsDocumentationName(path)
            || extension is ".txt" or ".jinja" or ".sh" or ".csv" or ".parquet";
        var hasOtherName = ModelPath.GetFileName(path).ToLowerInvariant()
            is ['.', ..] or "license" or "licence" or "notice" or "cal_data.safetensors" or "hidden_states.safetensors";
        return !hasOtherExtension && !hasOtherName && !ChecksumListParser.IsList(path);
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

    /// <summary>Whether the file only accompanies a model's weights: training state, an adapter, a tokenizer.</summary>
    public static bool IsSideFile(string path) =>
        _sideFiles.Any(start => ModelPath.GetFileName(path).StartsWith(start, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether a folder (relative, ending in '/') conventionally holds other formats of the weights.</summary>
    public static bool IsAlternativeFormatFolder(string folder) =>
        folder.Split('/')[0] is "original" or "metal" or "onnx" or "openvino";

    /// <summary>Names a set of shards: consolidated.00 and .01 form one, but model and model.fp16 are two.</summary>
    public static string GetSetKey(string path) =>
        ShardFileName.Parse(path)?.SetKey ?? string.Join('.', path.Split('.').Select(part =>
            int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out _) ? "*" : part));

    /// <summary>Determines a file's kind from its relative path alone.</summary>
    public static ModelFileKind ClassifyByName(string path)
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
