namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// The list of tensors of a GGUF header, taken from the front of a window. Checked as ggml does when it loads a file
/// (ggml/src/gguf.cpp): each tensor starts where the one before it ends, rounded up to the alignment.
/// </summary>
/// <param name="count">How many tensors there are.</param>
/// <param name="isWide">Sizes have eight bytes; four in the format's first version.</param>
/// <param name="alignment">A power of two.</param>
/// <param name="fileBytes">The file's size.</param>
internal sealed class GgufTensors(ulong count, bool isWide, uint alignment, long fileBytes)
{
    private const int MaxDimensions = 8;

    private readonly TensorTally _tally = new();
    private readonly SortedSet<ulong> _names = [];
    private Place? _last;

    /// <summary>Where a tensor lies in the data.</summary>
    /// <param name="Name">For messages.</param>
    /// <param name="Start">Its first byte.</param>
    /// <param name="End">Behind its last byte; its start where the size of its type is not known.</param>
    /// <param name="LeastEnd">The same in the densest form that its type has among ggml's forks.</param>
    /// <param name="IsSized">The size of its type is known, and the same in all programs.</param>
    private sealed record Place(string Name, ulong Start, UInt128 End, UInt128 LeastEnd, bool IsSized);

    /// <summary>Tensors that are still to come.</summary>
    public ulong Left { get; private set; } = count;
    /// <summary>What is wrong at the start of the last window, or null.</summary>
    public string? Fault { get; private set; }
    /// <summary>The fault is that the file ends too early.</summary>
    public bool IsTruncated { get; private set; }
    /// <summary>What they add up to so far.</summary>
    public TensorTotals Totals => _tally.Totals();

    /// <summary>Takes one tensor, and answers how many bytes that is; 0 asks for more.</summary>
    public int Take(ref ByteCursor cursor)
    {
        if (!Name(ref cursor, out var name, out var hash) || !cursor.U32(out var rank)) return 0;
        if (rank > MaxDimensions)
            return Fail($"'{name}' has {rank} dimensions; {MaxDimensions} is the limit");
        UInt128 elements = 1;
        ulong row = 1;
        for (var i = 0; i < rank; i++)
        {
            if (!cursor.Size(isWide, out var length)) return 0;
            if (length > 1UL << 32 || elements * length > long.MaxValue)
                return Fail($"'{name}' has a dimension of {length}, or too many elements in all");
            if (i == 0) row = length;
            elements *= length;
        }
        if (!cursor.U32(out var type) || !cursor.U64(out var offset)) return 0;
        if (!_names.Add(hash)) return Fail($"another tensor is named '{name}', too");
        Put(name, type, (long)(ulong)elements, row, offset);
        Left--;
        return Fault is null ? cursor.At : 0;
    }

    /// <summary>Null when the file reaches to the end of the last tensor; else what is wrong.</summary>
    /// <param name="headerEnd">Behind the header's last byte.</param>
    public string? FaultOfEnd(long headerEnd)
    {
        if (_last is null) return null;
        var start = Padded((ulong)headerEnd);
        return start + _last.LeastEnd <= (ulong)fileBytes ? null
            : $"the file is truncated: it ends here, and '{_last.Name}' reaches to {start + _last.End}";
    }

    private void Put(string name, uint type, long elements, ulong row, ulong offset)
    {
        var isSized = GgmlType.Block(type, out var inBlock, out var blockBytes);
        var bytes = isSized ? (UInt128)(ulong)elements / (uint)inBlock * (uint)blockBytes : 0;
        if (offset > (ulong)fileBytes || bytes > (ulong)fileBytes)
        {
            IsTruncated = true;
            Fail($"the file is truncated: it ends here, and '{name}' takes {bytes} bytes from {offset} of the data on");
        }
        else if (elements / 8 > fileBytes)
            Fail($"'{name}' has {elements} elements, more than fit into a file of {fileBytes} bytes");
        else if (offset % alignment != 0)
            Fail($"'{name}' starts at {offset} of the data, which is no multiple of {alignment}");
        else if (isSized && row % (uint)inBlock != 0)
            Fail($"'{name}' has rows of {row} elements, and blocks of {GgmlType.Name(type)} have {inBlock}");
        else if (GapBefore(name, offset) is { } gap)
            Fail(gap);
        if (Fault is not null) return;
        _tally.Add(GgmlType.Name(type), elements, (long)(ulong)bytes);
        _last = new Place(
            name, offset, offset + bytes, offset + GgmlType.LeastBytes(type, elements, bytes),
            isSized && !GgmlType.DiffersInForks(type));
    }

    private string? GapBefore(string name, ulong offset)
    {
        var (end, least) = _last is null ? (0, 0) : (Padded(_last.End), Padded(_last.LeastEnd));
        if (offset == end || offset == least) return null;
        if (_last is null) return $"'{name}', the first tensor, starts at {offset} of the data and not at 0";
        if (offset < least) return $"'{name}' starts at {offset} of the data, before the end of '{_last.Name}'";
        return _last.IsSized
            ? $"'{name}' starts at {offset} of the data, and '{_last.Name}' before it ends at {_last.End}; "
                + "ggml refuses such a gap"
            : null;
    }

    private UInt128 Padded(UInt128 offset) => (offset + alignment - 1) / alignment * alignment;

    private bool Name(ref ByteCursor cursor, out string name, out ulong hash)
    {
        (name, hash) = ("", 0);
        if (!cursor.Size(isWide, out var length)) return false;
        if (length > GgufParser.LongestName)
            Fail($"a tensor's name has {length} bytes; {GgufParser.LongestName} is the limit");
        if (Fault is not null || !cursor.Bytes((int)length, out var bytes)) return false;
        (name, hash) = (JsonChunkParser.Brief(bytes), NameHash.Of(bytes));
        return true;
    }

    private int Fail(string what)
    {
        Fault ??= what;
        return 0;
    }
}
