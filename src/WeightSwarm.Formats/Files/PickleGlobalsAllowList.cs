namespace WeightSwarm.Formats.Files;

/// <summary>
/// The allow-list of globals for a tensor pickle. It has the exact names that torch.load(weights_only=True) permits
/// (torch/_weights_only_unpickler.py) and that NumPy arrays need, plus the data-only settings classes that trainers
/// save with a model. A dotted name within a module is never allowed.
/// </summary>
internal static class PickleGlobalsAllowList
{
    private static readonly SortedSet<string> _allowed = new(GetAllowedNames(), StringComparer.Ordinal);

    public static bool IsAllowed(string module, string name) =>
        _allowed.Contains($"{module} {name}") || IsSetting(module, name)
        || (module == "torch" && IsDtype(name)) || module switch
        {
            "torch" or "torch.cuda" => IsStorage(name) || IsTensor(name),
            "torch.sparse" or "torch.cuda.sparse" => IsTensor(name),
            _ => false,
        };

    // Packages whose classes appear in training_args.bin and similar files.
    private static readonly string[] _trainers =
    [
        "transformers", "accelerate", "trl", "peft", "sentence_transformers", "setfit", "llamafactory", "llmtuner",
        "axolotl", "swift", "unsloth", "optimum", "deepspeed", "alignment", "__main__",
    ];

    private static readonly string[] _settingsSuffixes =
    [
        "Arguments", "Args", "Config", "Strategy", "Type", "Names", "Name", "Option", "Plugin", "State", "Mode",
        "Level", "Backend", "Kwargs", "Samplers",
    ];

    /// <summary>
    /// Whether an imported Python name looks like a training library's configuration class, such as TrainingArguments,
    /// or is a date or path type that such classes use.
    /// </summary>
    private static bool IsSetting(string module, string name) =>
        (module == "datetime" && name is "timedelta" or "datetime")
        || (module == "pathlib" && name is "PosixPath" or "PurePosixPath" or "WindowsPath")
        // Many projects define their own class with this name.
        || (name.EndsWith("TrainingArguments", StringComparison.Ordinal) && name.All(char.IsAsciiLetterOrDigit))
        || (_trainers.Contains(module.Split('.')[0], StringComparer.Ordinal)
            && name.Length > 0 && char.IsAsciiLetterUpper(name[0]) && !name.Contains('.', StringComparison.Ordinal)
            && _settingsSuffixes.Any(suffix => name.EndsWith(suffix, StringComparison.Ordinal)));

    private static IEnumerable<string> GetAllowedNames()
    {
        foreach (var builtins in (string[])["builtins", "__builtin__"])
            foreach (var name in (string[])["bytearray", "complex", "dict", "frozenset", "list", "set", "tuple"])
                yield return $"{builtins} {name}";
        foreach (var core in (string[])["numpy.core.multiarray", "numpy._core.multiarray"])
            foreach (var name in (string[])["_reconstruct", "scalar"])
                yield return $"{core} {name}";
        foreach (var name in (string[])["_rebuild_parameter", "_rebuild_parameter_with_state", "_rebuild_qtensor",
            "_rebuild_tensor", "_rebuild_tensor_v2", "_rebuild_tensor_v3", "_rebuild_sparse_tensor",
            "_rebuild_meta_tensor_no_storage", "_rebuild_nested_tensor", "_rebuild_wrapper_subclass",
            "_rebuild_device_tensor_from_numpy", "_rebuild_device_tensor_from_cpu_tensor"])
            yield return $"torch._utils {name}";
        foreach (var name in (string[])["_codecs encode", "collections Counter", "collections OrderedDict",
            "joblib.numpy_pickle NumpyArrayWrapper",
            "numpy dtype", "numpy ndarray", "torch Size", "torch Tensor", "torch device",
            "torch._tensor _rebuild_from_type_v2", "torch.nn.parameter Parameter",
            "torch.serialization _get_layout", "torch.storage TypedStorage",
            "torch.storage UntypedStorage", "torch.torch_version TorchVersion",
            "torch.distributed.device_mesh DeviceMesh", "torch.distributed.tensor DTensor",
            "torch.distributed.tensor._dtensor_spec DTensorSpec", "torch.distributed.tensor._dtensor_spec TensorMeta",
            "torch.distributed.tensor.placement_types Partial", "torch.distributed.tensor.placement_types Replicate",
            "torch.distributed.tensor.placement_types Shard"])
            yield return name;
    }

    private static bool IsStorage(string name) =>
        name.EndsWith("Storage", StringComparison.Ordinal) && IsElementType(name[..^"Storage".Length]);

    private static bool IsTensor(string name) =>
        name.EndsWith("Tensor", StringComparison.Ordinal) && IsElementType(name[..^"Tensor".Length]);

    /// <summary>Whether a name in the torch module is a tensor dtype or a quantisation scheme.</summary>
    private static bool IsDtype(string name) => name is "bool" or "bfloat16" or "complex32" or "complex64"
        or "complex128" or "float16" or "float32" or "float64" or "float8_e4m3fn" or "float8_e4m3fnuz" or "float8_e5m2"
        or "float8_e5m2fnuz" or "float8_e8m0fnu" or "float4_e2m1fn_x2" or "qint8" or "qint32" or "quint8" or "quint4x2"
        or "quint2x4" or "bits8" or "bits16" or "bits1x8" or "bits2x4" or "bits4x2" or "per_tensor_affine"
        or "per_tensor_symmetric" or "per_channel_affine" or "per_channel_symmetric"
        or "per_channel_affine_float_qparams"
        || IsInteger(name.AsSpan(name.StartsWith('u') ? 1 : 0));

    private static bool IsInteger(ReadOnlySpan<char> name) =>
        name is "int1" or "int2" or "int3" or "int4" or "int5" or "int6" or "int7" or "int8" or "int16" or "int32"
            or "int64";

    private static bool IsElementType(string name) =>
        name is "BFloat16" or "Bool" or "Byte" or "Char" or "ComplexDouble"
        or "ComplexFloat" or "Double" or "Float" or "Half" or "Int" or "Long" or "QInt32" or "QInt8" or "QUInt2x4"
        or "QUInt4x2" or "QUInt8" or "Short" or "Untyped" or "Typed";
}
