using System.Text;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>Incrementally parses the key-value pairs of a GGUF header, skipping values that are not needed.</summary>
/// <param name="count">Number of pairs.</param>
/// <param name="isWide">Whether sizes are 8 bytes; they are 4 in GGUF version 1.</param>
internal sealed class GgufKeys(ulong count, bool isWide)
{
    private const uint TypeU16 = 2, TypeU32 = 4, TypeString = 8, TypeArray = 9, LastType = 12;
    private const int DeepestArray = 4;
    private const int LongestText = 1024;
    private const int MaxBases = 8;

    private readonly SortedSet<ulong> _names = [];
    private readonly List<string> _bases = [];
    private readonly Stack<(uint Type, ulong Left, int Depth)> _arrays = new();

    /// <summary>Number of pairs not yet started.</summary>
    public ulong Left { get; private set; } = count;
    /// <summary>Whether all pairs have been parsed.</summary>
    public bool IsDone => Left == 0 && _arrays.Count == 0;
    /// <summary>The error found at the start of the last window, or null.</summary>
    public string? Fault { get; private set; }
    /// <summary>Number of bytes to skip after those that the last call consumed.</summary>
    public long Skipped { get; private set; }
    /// <summary>The value of general.alignment, a power of two.</summary>
    public uint Alignment { get; private set; } = 32;
    /// <summary>The value of split.count, the number of files the model is split into; 0 if absent.</summary>
    public int Splits { get; private set; }
    /// <summary>The value of general.architecture, or empty. See <see cref="Facts"/>.</summary>
    public string Architecture { get; private set; } = "";

    /// <summary>The value of general.type, such as "model" or "adapter", or empty.</summary>
    public string Type { get; private set; } = "";
    /// <summary>The declared, unvalidated URLs of the base models.</summary>
    public IReadOnlyList<string> Bases => _bases;
    /// <summary>The raw value of general.license, or empty.</summary>
    public string Licence { get; private set; } = "";

    /// <summary>Parses one pair or some array elements. Returns the bytes consumed, or 0 if more are needed.</summary>
    /// <param name="cursor">A cursor at the start of the window.</param>
    /// <param name="fileLeft">Bytes from the cursor to the end of the file.</param>
    public int Take(ref ByteCursor cursor, long fileLeft)
    {
        Skipped = 0;
        return _arrays.Count > 0 ? Element(ref cursor, fileLeft) : Pair(ref cursor, fileLeft);
    }

    private int Pair(ref ByteCursor cursor, long fileLeft)
    {
        if (!cursor.Size(isWide, out var length)) return 0;
        if (length > GgufParser.LongestKey)
            Fail($"a key has {length} bytes; {GgufParser.LongestKey} is the limit");
        if (Fault is not null || !cursor.Bytes((int)length, out var key) || !cursor.U32(out var type)) return 0;
        if (type == TypeArray ? !Array(ref cursor, 1, fileLeft) : !Value(ref cursor, type, key, fileLeft)) return 0;
        // Record the key only now, because it is parsed again if its value was incomplete.
        if (!_names.Add(NameHash.Of(key))) Fail($"the key '{JsonChunkParser.Brief(key)}' appears twice");
        Left--;
        return cursor.At;
    }

    private bool Value(ref ByteCursor cursor, uint type, ReadOnlySpan<byte> key, long fileLeft)
    {
        if (type == TypeString) return Text(ref cursor, key, fileLeft);
        var width = Width(type);
        if (width == 0) return Fail($"the value of '{JsonChunkParser.Brief(key)}' has the unknown type {type}");
        if (type == TypeU16) return Short(ref cursor, key);
        if (type != TypeU32) return cursor.Bytes(width, out _);
        if (!cursor.U32(out var number)) return false;
        if (!key.SequenceEqual("general.alignment"u8)) return true;
        if (!uint.IsPow2(number)) return Fail($"general.alignment is {number}, which is not a power of two");
        Alignment = number;
        return true;
    }

    private bool Short(ref ByteCursor cursor, ReadOnlySpan<byte> key)
    {
        if (!cursor.U16(out var number)) return false;
        if (key.SequenceEqual("split.count"u8)) Splits = (int)number;
        return true;
    }

    private bool Text(ref ByteCursor cursor, ReadOnlySpan<byte> key, long fileLeft)
    {
        if (!cursor.Size(isWide, out var length) || !Fits(length, fileLeft - cursor.At)) return false;
        var isBase = IsBase(key) && _bases.Count < MaxBases;
        var isType = key.SequenceEqual("general.type"u8);
        var isLicence = key.SequenceEqual("general.license"u8);
        var isWanted = isBase || isType || isLicence || key.SequenceEqual("general.architecture"u8);
        if (!isWanted || length > LongestText)
        {
            Skipped = (long)length;
            return true;
        }
        if (!cursor.Bytes((int)length, out var text)) return false;
        if (isBase) _bases.Add(Encoding.UTF8.GetString(text));
        else if (isType) Type = Facts.ArchitectureOf(text);
        else if (isLicence) Licence = Encoding.UTF8.GetString(text);
        else Architecture = Facts.ArchitectureOf(text);
        return true;
    }

    /// <summary>Matches general.base_model.N.repo_url.</summary>
    private static bool IsBase(ReadOnlySpan<byte> key) =>
        key.StartsWith("general.base_model."u8) && key.EndsWith(".repo_url"u8);

    private bool Fits(ulong length, long left)
    {
        left = Math.Max(left, 0);
        if (length > GgufParser.LongestString)
            return Fail($"a string has {length} bytes; {GgufParser.LongestString} is the limit");
        return length <= (ulong)left || Fail($"a string has {length} bytes, but only {left} remain in the file");
    }

    private bool Array(ref ByteCursor cursor, int depth, long fileLeft)
    {
        if (!cursor.U32(out var type) || !cursor.Size(isWide, out var elements)) return false;
        var width = (ulong)Width(type);
        var left = Math.Max(fileLeft - cursor.At, 0);
        if (type > LastType) return Fail($"an array's elements have the unknown type {type}");
        if (elements > GgufParser.MaxElements)
            return Fail($"an array has {elements} elements; {GgufParser.MaxElements} is the limit");
        if (depth > DeepestArray) return Fail($"arrays are nested more than {DeepestArray} levels deep");
        if (elements * width > (ulong)left)
            return Fail($"an array has {elements} elements of {width} bytes, but only {left} bytes remain in the file");
        if (width > 0) Skipped = (long)(elements * width);
        else if (elements > 0) _arrays.Push((type, elements, depth));
        return true;
    }

    /// <summary>Parses the next elements of the innermost array of strings or arrays.</summary>
    private int Element(ref ByteCursor cursor, long fileLeft)
    {
        var (type, left, depth) = _arrays.Pop();
        if (type == TypeString)
        {
            var taken = Strings(ref cursor, ref left, fileLeft);
            if (left > 0) _arrays.Push((type, left, depth));
            return taken;
        }
        if (left > 1) _arrays.Push((type, left - 1, depth));
        if (Array(ref cursor, depth + 1, fileLeft)) return cursor.At;
        if (left > 1) _arrays.Pop();
        _arrays.Push((type, left, depth));
        return 0;
    }

    private int Strings(ref ByteCursor cursor, ref ulong left, long fileLeft)
    {
        var taken = 0;
        while (left > 0 && cursor.Size(isWide, out var length))
        {
            if (!Fits(length, fileLeft - cursor.At)) break;
            left--;
            taken = cursor.At;
            if (cursor.Bytes((int)length, out _))
            {
                taken = cursor.At;
                continue;
            }
            Skipped = (long)length;
            break;
        }
        return taken;
    }

    private bool Fail(string what)
    {
        Fault ??= what;
        return false;
    }

    private static int Width(uint type) => type switch
    {
        0 or 1 or 7 => 1,
        2 or 3 => 2,
        4 or 5 or 6 => 4,
        10 or 11 or 12 => 8,
        _ => 0,
    };
}
