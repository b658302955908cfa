namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// What a pickle of torch says of a block of numbers that lies outside it: ('storage', type, key, place, elements).
/// </summary>
/// <param name="Key">Unique within the file.</param>
/// <param name="Bytes">0 where the size of its type is not known.</param>
internal sealed record TorchStorage(string Key, long Bytes)
{
    /// <summary>Such as torch.FloatStorage.</summary>
    /// <param name="Bytes">Of one element; 0 where that is not known.</param>
    internal sealed record Type(int Bytes);

    /// <summary>The type that a global is; null for all other globals.</summary>
    public static Type? TypeOf(string module, string name) =>
        module is "torch" or "torch.cuda" or "torch.storage" && name.EndsWith("Storage", StringComparison.Ordinal)
            ? new Type(ElementBytes(name[..^"Storage".Length]))
            : null;

    /// <summary>Reads the items of a tuple; null for any other tuple.</summary>
    public static TorchStorage? Of(ReadOnlySpan<object?> items) =>
        items is ["storage", Type type, string key, _, long elements, ..] && elements >= 0
            ? new TorchStorage(key, (long)UInt128.Min((UInt128)(ulong)elements * (uint)type.Bytes, 1UL << 60))
            : null;

    private static int ElementBytes(string type) => type switch
    {
        "ComplexDouble" => 16,
        "Double" or "Long" or "ComplexFloat" => 8,
        "Float" or "Int" or "QInt32" => 4,
        "Half" or "BFloat16" or "Short" => 2,
        "Char" or "Byte" or "Bool" or "QInt8" or "QUInt8" or "Untyped" => 1,
        _ => 0,
    };
}

/// <summary>The storages of one file, each counted once however many tensors share it.</summary>
internal sealed class TorchStorages
{
    private const int CountBytes = 8;

    private readonly SortedSet<string> _keys = new(StringComparer.Ordinal);

    /// <summary>Behind the old format's pickles each storage takes the number of its elements, and its bytes.</summary>
    public long Bytes { get; private set; }

    public void Add(TorchStorage storage)
    {
        if (_keys.Add(storage.Key)) Bytes = Math.Min(Bytes + CountBytes + storage.Bytes, 1L << 60);
    }
}
