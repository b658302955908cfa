using System.Buffers.Binary;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>Reads numbers sequentially from a span. Each read returns false if too few bytes remain.</summary>
internal ref struct ByteCursor(ReadOnlySpan<byte> window, bool bigEndian)
{
    private readonly ReadOnlySpan<byte> _window = window;

    public int Position { get; private set; }

    public bool TryReadUInt16(out uint value)
    {
        value = 0;
        if (!TryReadBytes(2, out var b)) return false;
        value = bigEndian ? BinaryPrimitives.ReadUInt16BigEndian(b) : BinaryPrimitives.ReadUInt16LittleEndian(b);
        return true;
    }

    public bool TryReadUInt32(out uint value)
    {
        value = 0;
        if (!TryReadBytes(4, out var b)) return false;
        value = bigEndian ? BinaryPrimitives.ReadUInt32BigEndian(b) : BinaryPrimitives.ReadUInt32LittleEndian(b);
        return true;
    }

    public bool TryReadUInt64(out ulong value)
    {
        value = 0;
        if (!TryReadBytes(8, out var b)) return false;
        value = bigEndian ? BinaryPrimitives.ReadUInt64BigEndian(b) : BinaryPrimitives.ReadUInt64LittleEndian(b);
        return true;
    }

    /// <summary>Reads a length or count: 8 bytes if <paramref name="wide"/>, otherwise 4 (GGUF version 1).</summary>
    public bool TryReadSize(bool wide, out ulong value)
    {
        if (wide) return TryReadUInt64(out value);
        var enough = TryReadUInt32(out var narrow);
        value = narrow;
        return enough;
    }

    public bool TryReadBytes(int count, out ReadOnlySpan<byte> bytes)
    {
        bytes = default;
        if (count > _window.Length - Position) return false;
        bytes = _window.Slice(Position, count);
        Position += count;
        return true;
    }
}
