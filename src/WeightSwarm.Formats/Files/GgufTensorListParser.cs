using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// Incrementally parses the tensor list of a GGUF header. Validates it as ggml does on load (ggml/src/gguf.cpp): each
/// tensor starts where the previous one ends, rounded up to the alignment, a power of two. <paramref name="isWide"/>
/// selects 8-byte sizes; they are 4 bytes in GGUF version 1.
/// </summary>
internal sealed class GgufTensorListParser(ulong count, bool isWide, uint alignment, long fileBytes)
{
    private const int MaxDimensions = 8;

    private readonly TensorTotalsBuilder _totals = new();
    private readonly SortedSet<ulong> _names = [];
    private TensorRange? _last;

    /// <summary>A tensor's byte range in the data section.</summary>
    /// <param name="Name">The name, for error messages.</param>
    /// <param name="End">Exclusive end; equals the start if the type's size is unknown.</param>
    /// <param name="MinEnd">Exclusive end for the densest variant of the type among ggml's forks.</param>
    /// <param name="IsSized">Whether the type's size is known and the same in all implementations.</param>
    private sealed record TensorRange(string Name, UInt128 End, UInt128 MinEnd, bool IsSized);

    public ulong Remaining { get; private set; } = count;
    public string? Error { get; private set; }
    /// <summary>Whether the error is that the file ends too early.</summary>
    public bool IsTruncated { get; private set; }
    public TensorTotals Totals => _totals.ToTotals();

    /// <summary>Parses one tensor. Returns the bytes consumed, or 0 if more are needed.</summary>
    public int Consume(ref ByteCursor cursor)
    {
        if (!TryReadName(ref cursor, out var name, out var hash) || !cursor.TryRead(out uint rank)) return 0;
        if (rank > MaxDimensions)
            return Fail($"'{name}' has {rank} dimensions; {MaxDimensions} is the limit");
        UInt128 elements = 1;
        ulong row = 1;
        for (var i = 0; i < rank; i++)
        {
            if (!cursor.TryReadSize(isWide, out var length)) return 0;
            if (length > 1UL << 32 || elements * length > long.MaxValue)
                return Fail($"'{name}' has a dimension of {length}, or too many elements in total");
            if (i == 0) row = length;
            elements *= length;
        }
        if (!cursor.TryRead(out uint type) || !cursor.TryRead(out ulong offset)) return 0;
        if (!_names.Add(hash)) return Fail($"more than one tensor is named '{name}'");
        AddTensor(name, type, (long)(ulong)elements, row, offset);
        Remaining--;
        return Error is null ? cursor.Position : 0;
    }

    /// <summary>Returns an error if the file ends before its last tensor does, otherwise null.</summary>
    public string? ValidateFileEnd(long headerEnd)
    {
        if (_last is null) return null;
        var start = AlignUp((ulong)headerEnd);
        return start + _last.MinEnd <= (ulong)fileBytes ? null
            : $"the file is truncated: tensor '{_last.Name}' extends to offset {start + _last.End}";
    }

    private void AddTensor(string name, uint type, long elements, ulong row, ulong offset)
    {
        var isSized = GgmlType.TryGetBlockSize(type, out var blockElements, out var blockBytes);
        var bytes = isSized ? (UInt128)(ulong)elements / (uint)blockElements * (uint)blockBytes : 0;
        if (offset > (ulong)fileBytes || bytes > (ulong)fileBytes)
        {
            IsTruncated = true;
            Fail($"the file is truncated: tensor '{name}' needs {bytes} bytes from data offset {offset}");
        }
        else if (elements / 8 > fileBytes)
            Fail($"'{name}' has {elements} elements, more than fit in a file of {fileBytes} bytes");
        else if (offset % alignment != 0)
            Fail($"'{name}' starts at data offset {offset}, which is not a multiple of {alignment}");
        else if (isSized && row % (uint)blockElements != 0)
            Fail($"'{name}' has rows of {row} elements, but blocks of {GgmlType.GetName(type)} have {blockElements}");
        else if (ValidateStart(name, offset) is { } gap)
            Fail(gap);
        if (Error is not null) return;
        _totals.Add(GgmlType.GetName(type), elements, (long)(ulong)bytes);
        _last = new TensorRange(
            name, offset + bytes, offset + GgmlType.GetMinBytes(type, elements, bytes),
            isSized && !GgmlType.DiffersInForks(type));
    }

    private string? ValidateStart(string name, ulong offset)
    {
        var (end, minEnd) = _last is null ? (0, 0) : (AlignUp(_last.End), AlignUp(_last.MinEnd));
        if (offset == end || offset == minEnd) return null;
        if (_last is null) return $"'{name}', the first tensor, starts at data offset {offset} instead of 0";
        if (offset < minEnd) return $"'{name}' starts at data offset {offset}, before the end of '{_last.Name}'";
        return _last.IsSized
            ? $"'{name}' starts at data offset {offset}, but '{_last.Name}' ends at {_last.End}; "
                + "ggml rejects such a gap"
            : null;
    }

    private UInt128 AlignUp(UInt128 offset) => (offset + alignment - 1) / alignment * alignment;

    private bool TryReadName(ref ByteCursor cursor, out string name, out ulong hash)
    {
        (name, hash) = ("", 0);
        if (!cursor.TryReadSize(isWide, out var length)) return false;
        if (length > GgufParser.MaxNameBytes)
            Fail($"a tensor's name has {length} bytes; {GgufParser.MaxNameBytes} is the limit");
        if (Error is not null || !cursor.TryReadBytes((int)length, out var bytes)) return false;
        (name, hash) = (JsonChunkParser.Abbreviate(bytes), HeaderFieldNameHasher.Compute(bytes));
        return true;
    }

    private int Fail(string message)
    {
        Error ??= message;
        return 0;
    }
}
