namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// The ggml tensor types with their elements and bytes per block (ggml/include/ggml.h, ggml-common.h). Removed types
/// have no known size.
/// </summary>
internal static class GgmlType
{
    private static readonly (string Name, int Elements, int Bytes)[] _types = BuildTable();

    /// <summary>Returns the name used in GGUF file names, such as Q4_K, or "type_N" for an unknown type.</summary>
    public static string GetName(uint type) => type < _types.Length && _types[type].Name.Length > 0
        ? _types[type].Name
        : string.Create(CultureInfo.InvariantCulture, $"type_{type}");

    /// <summary>Gets the elements and bytes per block. Returns false if they are unknown.</summary>
    public static bool TryGetBlockSize(uint type, out int elements, out int bytes)
    {
        (elements, bytes) = type < _types.Length ? (_types[type].Elements, _types[type].Bytes) : (0, 0);
        return bytes > 0;
    }

    /// <summary>Whether llama.cpp forks used this type before ggml did, with a different block size.</summary>
    public static bool DiffersInForks(uint type) => type is 41 or 42;

    /// <summary>
    /// Returns the smallest valid size of a tensor, in bytes. This is less than the standard size only for type Q2_0,
    /// for which one llama.cpp fork stores a scale factor per 128 elements instead of per 64.
    /// </summary>
    public static UInt128 GetMinBytes(uint type, long elements, UInt128 bytes) =>
        type == 42 ? (UInt128)(ulong)elements / 128 * 34 : bytes;

    private static (string, int, int)[] BuildTable()
    {
        var types = new (string, int, int)[43];
        Array.Fill(types, ("", 0, 0));
        AddPlainTypes(types);
        AddLegacyTypes(types);
        AddKAndIQuantTypes(types);
        types[39] = ("MXFP4", 32, 17);
        types[40] = ("NVFP4", 64, 36);
        types[41] = ("Q1_0", 128, 18);
        types[42] = ("Q2_0", 64, 18);
        return types;
    }

    private static void AddPlainTypes((string, int, int)[] types)
    {
        types[0] = ("F32", 1, 4);
        types[1] = ("F16", 1, 2);
        types[24] = ("I8", 1, 1);
        types[25] = ("I16", 1, 2);
        types[26] = ("I32", 1, 4);
        types[27] = ("I64", 1, 8);
        types[28] = ("F64", 1, 8);
        types[30] = ("BF16", 1, 2);
    }

    private static void AddLegacyTypes((string, int, int)[] types)
    {
        types[2] = ("Q4_0", 32, 18);
        types[3] = ("Q4_1", 32, 20);
        types[6] = ("Q5_0", 32, 22);
        types[7] = ("Q5_1", 32, 24);
        types[8] = ("Q8_0", 32, 34);
        types[9] = ("Q8_1", 32, 36);
    }

    private static void AddKAndIQuantTypes((string, int, int)[] types)
    {
        types[10] = ("Q2_K", 256, 84);
        types[11] = ("Q3_K", 256, 110);
        types[12] = ("Q4_K", 256, 144);
        types[13] = ("Q5_K", 256, 176);
        types[14] = ("Q6_K", 256, 210);
        types[15] = ("Q8_K", 256, 292);
        types[16] = ("IQ2_XXS", 256, 66);
        types[17] = ("IQ2_XS", 256, 74);
        types[18] = ("IQ3_XXS", 256, 98);
        types[19] = ("IQ1_S", 256, 50);
        types[20] = ("IQ4_NL", 32, 18);
        types[21] = ("IQ3_S", 256, 110);
        types[22] = ("IQ2_S", 256, 82);
        types[23] = ("IQ4_XS", 256, 136);
        types[29] = ("IQ1_M", 256, 56);
        types[34] = ("TQ1_0", 256, 54);
        types[35] = ("TQ2_0", 256, 66);
    }
}
