namespace WeightSwarm.Formats.Files;

/// <summary>
/// A torch pickle's reference to tensor data stored outside it: ('storage', type, key, location, elements). The key is
/// unique within the file, and the data size is 0 if the element size is unknown.
/// </summary>
internal sealed record TorchStorageReference(string Key, long Bytes)
{
    /// <summary>A storage class, such as torch.FloatStorage, with its bytes per element (0 if unknown).</summary>
    internal sealed record TorchStorageType(int Bytes);

    /// <summary>Returns the storage class that a pickle global names, or null for other globals.</summary>
    public static TorchStorageType? FindType(string module, string name) =>
        module is "torch" or "torch.cuda" or "torch.storage" && name.EndsWith("Storage", StringComparison.Ordinal)
            ? new TorchStorageType(GetElementBytes(name[..^"Storage".Length]))
            : null;

    /// <summary>Parses a storage tuple. Returns null for any other tuple.</summary>
    public static TorchStorageReference? FromTuple(ReadOnlySpan<object?> items) =>
        items is ["storage", TorchStorageType type, string key, _, long elements, ..] && elements >= 0
            ? new TorchStorageReference(key, (long)UInt128.Min((UInt128)(ulong)elements * (uint)type.Bytes, 1UL << 60))
            : null;

    private static int GetElementBytes(string type) => type switch
    {
        "ComplexDouble" => 16,
        "Double" or "Long" or "ComplexFloat" => 8,
        "Float" or "Int" or "QInt32" => 4,
        "Half" or "BFloat16" or "Short" => 2,
        "Char" or "Byte" or "Bool" or "QInt8" or "QUInt8" or "Untyped" => 1,
        _ => 0,
    };
}

/// <summary>Sums the sizes of a torch file's storages, counting each once even if tensors share it.</summary>
internal sealed class TorchStorageTotals
{
    private const int CountBytes = 8;

    private readonly SortedSet<string> _keys = new(StringComparer.Ordinal);

    /// <summary>
    /// Total size in bytes of the tensor data that follows the pickles in torch's legacy format: an element count and
    /// the data for each storage.
    /// </summary>
    public long Bytes { get; private set; }

    public void Add(TorchStorageReference storage)
    {
        if (_keys.Add(storage.Key)) Bytes = Math.Min(Bytes + CountBytes + storage.Bytes, 1L << 60);
    }
}
