namespace WeightSwarm.Formats.Files;

/// <summary>
/// The ggml tensor types with their elements and bytes per block (ggml/include/ggml.h, ggml-common.h). Removed types
/// have no known size.
/// </summary>
internal static class GgmlType
{
    /// <summary>Returns the name used in GGUF file names, such as Q4_K, or "type_N" for an unknown type.</summary>
    public static string GetName(uint type) =>
        Describe(type).Name ?? string.Create(CultureInfo.InvariantCulture, $"type_{type}");

    /// <summary>Gets the elements and bytes per block. Returns false if they are unknown.</summary>
    public static bool TryGetBlockSize(uint type, out int elements, out int bytes)
    {
        (_, elements, bytes) = Describe(type);
        return bytes > 0;
    }

    /// <summary>Whether some llama.cpp forks use this type number with a different block size from ggml's.</summary>
    public static bool DiffersInForks(uint type) => type is 41 or 42;

    /// <summary>
    /// Returns the smallest valid size of a tensor, in bytes. This is less than the standard size only for type Q2_0,
    /// for which one llama.cpp fork stores a scale factor per 128 elements instead of per 64.
    /// </summary>
    public static UInt128 GetMinBytes(uint type, long elements, UInt128 bytes) =>
        type == 42 ? (UInt128)(ulong)elements / 128 * 34 : bytes;

    private static (string? Name, int Elements, int Bytes) Describe(uint type) => type switch
    {
        0 => ("F32", 1, 4),
        1 => ("F16", 1, 2),
        2 => ("Q4_0", 32, 18),
        3 => ("Q4_1", 32, 20),
        6 => ("Q5_0", 32, 22),
        7 => ("Q5_1", 32, 24),
        8 => ("Q8_0", 32, 34),
        9 => ("Q8_1", 32, 36),
        10 => ("Q2_K", 256, 84),
        11 => ("Q3_K", 256, 110),
        12 => ("Q4_K", 256, 144),
        13 => ("Q5_K", 256, 176),
        14 => ("Q6_K", 256, 210),
        15 => ("Q8_K", 256, 292),
        16 => ("IQ2_XXS", 256, 66),
        17 => ("IQ2_XS", 256, 74),
        18 => ("IQ3_XXS", 256, 98),
        19 => ("IQ1_S", 256, 50),
        20 => ("IQ4_NL", 32, 18),
        21 => ("IQ3_S", 256, 110),
        22 => ("IQ2_S", 256, 82),
        23 => ("IQ4_XS", 256, 136),
        24 => ("I8", 1, 1),
        25 => ("I16", 1, 2),
        26 => ("I32", 1, 4),
        27 => ("I64", 1, 8),
        28 => ("F64", 1, 8),
        29 => ("IQ1_M", 256, 56),
        30 => ("BF16", 1, 2),
        34 => ("TQ1_0", 256, 54),
        35 => ("TQ2_0", 256, 66),
        39 => ("MXFP4", 32, 17),
        40 => ("NVFP4", 64, 36),
        41 => ("Q1_0", 128, 18),
        42 => ("Q2_0", 64, 18),
        _ => (null, 0, 0),
    };
}
