namespace WeightSwarm.Formats.Files;

/// <summary>
/// The immutable "quantization_config" of a model's config.json. Used to count parameters as Hugging Face does
/// (huggingface.js, parse-safetensors-metadata.ts): a packed integer counts as several parameters, and scales and
/// lookup tables do not count.
/// </summary>
public sealed record QuantisationConfig
{
    private static readonly SortedSet<string> _scales = new(StringComparer.Ordinal)
    {
        "weight_scale", "weight_scale_inv", "weight_scale_2", "weight_global_scale", "weight_zero_point", "input_scale",
        "input_global_scale", "input_zero_point", "zero_point", "weight_shape", "weight_g_idx",
    };

    /// <summary>The "quant_method", such as gptq; empty if the weights are not quantised.</summary>
    public string Method { get; init; } = "";
    /// <summary>The "bits" or "num_bits" value; 0 if absent.</summary>
    public int Bits { get; init; }
    /// <summary>The "load_in_4bit" flag of bitsandbytes.</summary>
    public bool IsIn4Bit { get; init; }
    /// <summary>The "format" value, such as pack-quantized. Used only if the method is "compressed-tensors".</summary>
    public string Format { get; init; } = "";
    /// <summary>
    /// The "expert_dtype" of a mixture-of-experts model's expert weights, such as fp4; empty if absent.
    /// </summary>
    public string ExpertDtype { get; init; } = "";

    /// <summary>Counts a tensor's parameters from its name, safetensors dtype and stored element count.</summary>
    public long CountParameters(ReadOnlySpan<char> name, string dtype, long elements)
    {
        if (dtype == "F8_E8M0") return 0;
        if (Method.Length == 0) return elements;
        var suffix = name[(name.LastIndexOf('.') + 1)..];
        if (IsBookkeeping(suffix, dtype)) return 0;
        var (container, bits) = GetPacking(name, suffix, dtype);
        return bits == 0 || bits >= container ? elements
            : (long)UInt128.Min(((UInt128)(ulong)elements * (uint)container + (uint)bits / 2) / (uint)bits, 1UL << 60);
    }

    private bool IsBookkeeping(ReadOnlySpan<char> suffix, string dtype) =>
        _scales.Contains(suffix.ToString()) || Method switch
        {
            "mxfp4" => dtype == "U8" && suffix.EndsWith("_scales", StringComparison.Ordinal),
            "gptq" or "awq" => suffix is "qzeros" or "g_idx" or "scales",
            "bitsandbytes" => suffix is "absmax" or "quant_map" or "nested_absmax" or "nested_quant_map"
                || suffix.StartsWith("bitsandbytes__", StringComparison.Ordinal),
            _ => false,
        };

    /// <summary>
    /// Returns how a quantised tensor packs parameters into integers: the usable bits per integer, and the bits per
    /// parameter. The latter is 0 if the tensor is not packed.
    /// </summary>
    private (int Container, int Bits) GetPacking(ReadOnlySpan<char> name, ReadOnlySpan<char> suffix, string dtype)
    {
        var container = dtype switch
        {
            "U8" or "I8" => 8,
            "U16" or "I16" => 16,
            "U32" or "I32" => 32,
            _ => 0,
        };
        if (container == 0) return (0, 0);
        return Method switch
        {
            "mxfp4" => (container, dtype == "U8" && suffix.EndsWith("_blocks", StringComparison.Ordinal) ? 4 : 0),
            // Parameters do not span 32-bit words, so a word holds ten 3-bit parameters.
            "gptq" or "awq" when suffix is "qweight" => (32 / BitsOr4 * BitsOr4, BitsOr4),
            "compressed-tensors" => (container, Format.EndsWith("pack-quantized", StringComparison.Ordinal)
                ? Bits > 0 ? Bits : GetFormatBits(Format, 4) : 0),
            "fp8" => (container, IsRoutedExpert(name) ? GetFormatBits(ExpertDtype, 0) : 0),
            _ => (container, dtype == "U8" && (IsIn4Bit || Bits == 4) ? 4 : 0),
        };
    }

    private int BitsOr4 => Bits is > 0 and <= 32 ? Bits : 4;

    private static bool IsRoutedExpert(ReadOnlySpan<char> name) =>
        name.Contains(".experts.", StringComparison.Ordinal)
        && !name.Contains("shared_experts", StringComparison.Ordinal);

    private static int GetFormatBits(string format, int fallback) =>
        format.Contains("fp4", StringComparison.Ordinal) || format.Contains("int4", StringComparison.Ordinal)
            || format.Contains("nf4", StringComparison.Ordinal) ? 4
        : format.Contains("int2", StringComparison.Ordinal) ? 2 : fallback;
}
