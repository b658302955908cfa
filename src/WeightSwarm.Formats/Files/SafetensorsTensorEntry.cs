namespace WeightSwarm.Formats.Files;

/// <summary>One tensor entry of a safetensors header, while it is being parsed.</summary>
internal struct SafetensorsTensorEntry()
{
    private int _offsets;

    /// <summary>The abbreviated name, for error messages.</summary>
    public string Name { get; init; } = "";
    public string FullName { get; init; } = "";
    /// <summary>Hash of <see cref="FullName"/>, for detecting duplicates.</summary>
    public ulong Hash { get; init; }
    public long NameOffset { get; init; }
    public string Dtype { get; set; } = "";
    /// <summary>Bit mask of the entry's JSON fields that have been parsed so far.</summary>
    public int SeenFields { get; set; }
    /// <summary>Product of the dimensions.</summary>
    public long Elements { get; private set; } = 1;
    /// <summary>Start offset in the data section.</summary>
    public long Start { get; private set; }
    /// <summary>Exclusive end offset in the data section.</summary>
    public long End { get; private set; }

    /// <summary>Adds a dimension to the shape; returns false if the element count would overflow 63 bits.</summary>
    public bool TryAddDimension(long length)
    {
        var product = (UInt128)(ulong)Elements * (ulong)length;
        if (product > long.MaxValue) return false;
        Elements = (long)product;
        return true;
    }

    /// <summary>Adds the tensor's start or end offset; returns false if both are already set.</summary>
    public bool TryAddOffset(long offset)
    {
        if (_offsets == 0) Start = offset;
        else End = offset;
        return ++_offsets <= 2;
    }

    /// <summary>Returns an error if the entry is incomplete or inconsistent, otherwise null.</summary>
    public readonly string? Validate()
    {
        if (Dtype.Length == 0 || _offsets != 2 || System.Numerics.BitOperations.PopCount((uint)SeenFields) != 3)
            return $"'{Name}' is missing its dtype, its shape or one of its two data_offsets";
        if (End < Start) return $"'{Name}' ends at data offset {End}, before its start at {Start}";
        var bits = SafetensorsDtype.GetBits(Dtype);
        var expectedBits = (UInt128)(ulong)Elements * (uint)bits;
        return bits == 0 || expectedBits == (UInt128)(ulong)(End - Start) * 8
            ? null
            : $"'{Name}' has {Elements} elements of {Dtype}, which does not match its {End - Start} bytes";
    }
}

/// <summary>
/// Checks a safetensors file for duplicate tensor names, gaps and overlaps. Uses 32 bytes of memory per tensor.
/// </summary>
internal sealed class TensorRangeValidator
{
    private readonly List<TensorRange> _ranges = [];

    private readonly record struct TensorRange(long Start, long End, ulong Name, long NameOffset);

    /// <summary>Exclusive end of the last tensor in the data section.</summary>
    public long End { get; private set; }

    public void Add(in SafetensorsTensorEntry tensor)
    {
        _ranges.Add(new TensorRange(tensor.Start, tensor.End, tensor.Hash, tensor.NameOffset));
        End = Math.Max(End, tensor.End);
    }

    /// <summary>
    /// Describes the first duplicate name, gap or overlap, or returns null. <paramref name="at"/> is the file offset of
    /// the offending tensor's name.
    /// </summary>
    public string? Validate(out long at)
    {
        at = 0;
        _ranges.Sort((a, b) => a.Name != b.Name ? a.Name.CompareTo(b.Name) : a.NameOffset.CompareTo(b.NameOffset));
        for (var i = 1; i < _ranges.Count; i++)
        {
            if (_ranges[i].Name != _ranges[i - 1].Name) continue;
            at = _ranges[i].NameOffset;
            return $"this tensor has the same name as the one at offset {_ranges[i - 1].NameOffset}";
        }
        _ranges.Sort((a, b) => a.Start != b.Start ? a.Start.CompareTo(b.Start)
            : a.End != b.End ? a.End.CompareTo(b.End) : a.NameOffset.CompareTo(b.NameOffset));
        long covered = 0;
        foreach (var range in _ranges)
        {
            at = range.NameOffset;
            if (range.Start > covered)
                return $"no tensor covers data bytes {covered} to {range.Start}, where this tensor starts";
            if (range.Start < covered)
                return $"this tensor starts at data offset {range.Start}, inside one that ends at {covered}";
            covered = range.End;
        }
        return null;
    }
}

internal static class SafetensorsDtype
{
    /// <summary>Returns the bits per element, or 0 for a dtype newer than this program.</summary>
    public static int GetBits(string dtype) => dtype switch
    {
        "F4" => 4,
        "F6_E2M3" or "F6_E3M2" => 6,
        "BOOL" or "U8" or "I8" or "F8_E5M2" or "F8_E4M3" or "F8_E8M0" or "F8_E4M3FNUZ" or "F8_E5M2FNUZ" => 8,
        "I16" or "U16" or "F16" or "BF16" => 16,
        "I32" or "U32" or "F32" => 32,
        "C64" or "F64" or "I64" or "U64" => 64,
        _ => 0,
    };

    /// <summary>Whether the text is a well-formed dtype name, known or not.</summary>
    public static bool IsValidName(ReadOnlySpan<byte> text)
    {
        if (text.Length is 0 or > 16) return false;
        foreach (var c in text)
            if (!char.IsAsciiLetterOrDigit((char)c) && c != '_')
                return false;
        return true;
    }
}
