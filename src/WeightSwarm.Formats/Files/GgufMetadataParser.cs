using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// Incrementally parses the key-value pairs of a GGUF header, skipping values that are not needed.
/// <paramref name="isWide"/> selects 8-byte sizes; they are 4 bytes in GGUF version 1.
/// </summary>
internal sealed class GgufMetadataParser(ulong count, bool isWide)
{
    private const uint TypeU16 = 2, TypeU32 = 4, TypeString = 8, TypeArray = 9, LastType = 12;
    private const int MaxArrayDepth = 4;
    private const int MaxTextBytes = 1024;
    private const int MaxBases = 8;

    private readonly SortedSet<ulong> _names = [];
    private readonly List<string> _bases = [];
    private readonly Stack<(uint Type, ulong Left, int Depth)> _arrays = new();

    public ulong Remaining { get; private set; } = count;
    public bool IsDone => Remaining == 0 && _arrays.Count == 0;
    /// <summary>The parse error, or null. Its offset is where the last <see cref="Consume"/> call started.</summary>
    public string? Error { get; private set; }
    /// <summary>Number of bytes of an unneeded value that the caller must skip after <see cref="Consume"/>.</summary>
    public long BytesToSkip { get; private set; }
    /// <summary>The value of general.alignment, a power of two.</summary>
    public uint Alignment { get; private set; } = 32;
    /// <summary>The value of split.count, the number of files the model is split into; 0 if absent.</summary>
    public int Splits { get; private set; }
    /// <summary>The value of general.architecture, or empty. See <see cref="ModelWeightMetadata"/>.</summary>
    public string Architecture { get; private set; } = "";

    /// <summary>The value of general.type, such as "model" or "adapter", or empty.</summary>
    public string Type { get; private set; } = "";
    /// <summary>The declared, unvalidated URLs of the base models.</summary>
    public IReadOnlyList<string> Bases => _bases;
    /// <summary>The raw value of general.license, or empty.</summary>
    public string Licence { get; private set; } = "";

    /// <summary>
    /// Parses the next key-value pair, or the next elements of an array value. Returns the bytes consumed, or 0 if more
    /// input is needed. <paramref name="bytesRemaining"/> counts from the cursor to the end of the file.
    /// </summary>
    public int Consume(ref ByteCursor cursor, long bytesRemaining)
    {
        BytesToSkip = 0;
        return _arrays.Count > 0 ? ReadElements(ref cursor, bytesRemaining) : ReadPair(ref cursor, bytesRemaining);
    }

    private int ReadPair(ref ByteCursor cursor, long bytesRemaining)
    {
        if (!cursor.TryReadSize(isWide, out var length)) return 0;
        if (length > GgufParser.MaxKeyBytes)
            Fail($"a key has {length} bytes; {GgufParser.MaxKeyBytes} is the limit");
        if (Error is not null || !cursor.TryReadBytes((int)length, out var key) || !cursor.TryRead(out uint type))
            return 0;
        if (type == TypeArray ? !TryReadArrayHeader(ref cursor, 1, bytesRemaining)
            : !TryReadValue(ref cursor, type, key, bytesRemaining)) return 0;
        // Record the key only now, because it is parsed again if its value was incomplete.
        if (!_names.Add(HeaderFieldNameHasher.Compute(key)))
            Fail($"the key '{JsonChunkParser.Abbreviate(key)}' appears twice");
        Remaining--;
        return cursor.Position;
    }

    private bool TryReadValue(ref ByteCursor cursor, uint type, ReadOnlySpan<byte> key, long bytesRemaining)
    {
        if (type == TypeString) return TryReadStringValue(ref cursor, key, bytesRemaining);
        var width = GetValueSize(type);
        if (width == 0) return Fail($"the value of '{JsonChunkParser.Abbreviate(key)}' has the unknown type {type}");
        if (type == TypeU16) return TryReadUInt16Value(ref cursor, key);
        if (type != TypeU32) return cursor.TryReadBytes(width, out _);
        if (!cursor.TryRead(out uint number)) return false;
        if (!key.SequenceEqual("general.alignment"u8)) return true;
        if (!uint.IsPow2(number)) return Fail($"general.alignment is {number}, which is not a power of two");
        Alignment = number;
        return true;
    }

    private bool TryReadUInt16Value(ref ByteCursor cursor, ReadOnlySpan<byte> key)
    {
        if (!cursor.TryRead(out ushort number)) return false;
        if (key.SequenceEqual("split.count"u8)) Splits = number;
        return true;
    }

    private bool TryReadStringValue(ref ByteCursor cursor, ReadOnlySpan<byte> key, long bytesRemaining)
    {
        if (!cursor.TryReadSize(isWide, out var length) || !CheckStringLength(length, bytesRemaining - cursor.Position))
            return false;
        var isBase = IsBaseModelKey(key) && _bases.Count < MaxBases;
        var isType = key.SequenceEqual("general.type"u8);
        var isLicence = key.SequenceEqual("general.license"u8);
        var isWanted = isBase || isType || isLicence || key.SequenceEqual("general.architecture"u8);
        if (!isWanted || length > MaxTextBytes)
        {
            BytesToSkip = (long)length;
            return true;
        }
        if (!cursor.TryReadBytes((int)length, out var text)) return false;
        if (isBase) _bases.Add(Encoding.UTF8.GetString(text));
        else if (isType) Type = ModelWeightMetadata.SanitiseArchitecture(text);
        else if (isLicence) Licence = Encoding.UTF8.GetString(text);
        else Architecture = ModelWeightMetadata.SanitiseArchitecture(text);
        return true;
    }

    private static bool IsBaseModelKey(ReadOnlySpan<byte> key) =>
        key.StartsWith("general.base_model."u8) && key.EndsWith(".repo_url"u8);

    private bool CheckStringLength(ulong length, long left)
    {
        left = Math.Max(left, 0);
        if (length > GgufParser.MaxStringBytes)
            return Fail($"a string has {length} bytes; {GgufParser.MaxStringBytes} is the limit");
        return length <= (ulong)left || Fail($"a string has {length} bytes, but only {left} remain in the file");
    }

    private bool TryReadArrayHeader(ref ByteCursor cursor, int depth, long bytesRemaining)
    {
        if (!cursor.TryRead(out uint type) || !cursor.TryReadSize(isWide, out var elements)) return false;
        var width = (ulong)GetValueSize(type);
        var left = Math.Max(bytesRemaining - cursor.Position, 0);
        if (type > LastType) return Fail($"an array's elements have the unknown type {type}");
        if (elements > GgufParser.MaxElements)
            return Fail($"an array has {elements} elements; {GgufParser.MaxElements} is the limit");
        if (depth > MaxArrayDepth) return Fail($"arrays are nested more than {MaxArrayDepth} levels deep");
        if (elements * width > (ulong)left)
            return Fail($"an array has {elements} elements of {width} bytes, but only {left} bytes remain in the file");
        if (width > 0) BytesToSkip = (long)(elements * width);
        else if (elements > 0) _arrays.Push((type, elements, depth));
        return true;
    }

    /// <summary>
    /// Resumes parsing an array whose elements are strings or nested arrays. Returns the bytes consumed.
    /// </summary>
    private int ReadElements(ref ByteCursor cursor, long bytesRemaining)
    {
        var (type, left, depth) = _arrays.Pop();
        if (type == TypeString)
        {
            var consumed = SkipStrings(ref cursor, ref left, bytesRemaining);
            if (left > 0) _arrays.Push((type, left, depth));
            return consumed;
        }
        if (left > 1) _arrays.Push((type, left - 1, depth));
        if (TryReadArrayHeader(ref cursor, depth + 1, bytesRemaining)) return cursor.Position;
        if (left > 1) _arrays.Pop();
        _arrays.Push((type, left, depth));
        return 0;
    }

    private int SkipStrings(ref ByteCursor cursor, ref ulong left, long bytesRemaining)
    {
        var consumed = 0;
        while (left > 0 && cursor.TryReadSize(isWide, out var length))
        {
            if (!CheckStringLength(length, bytesRemaining - cursor.Position)) break;
            left--;
            consumed = cursor.Position;
            if (cursor.TryReadBytes((int)length, out _))
            {
                consumed = cursor.Position;
                continue;
            }
            BytesToSkip = (long)length;
            break;
        }
        return consumed;
    }

    private bool Fail(string message)
    {
        Error ??= message;
        return false;
    }

    private static int GetValueSize(uint type) => type switch
    {
        0 or 1 or 7 => 1,
        2 or 3 => 2,
        4 or 5 or 6 => 4,
        10 or 11 or 12 => 8,
        _ => 0,
    };
}
