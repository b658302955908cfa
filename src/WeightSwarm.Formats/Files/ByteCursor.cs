using System.Numerics;

namespace WeightSwarm.Formats.Files;

/// <summary>Reads numbers sequentially from a span. Each read returns false if too few bytes remain.</summary>
internal ref struct ByteCursor(ReadOnlySpan<byte> window, bool bigEndian)
{
    private readonly ReadOnlySpan<byte> _window = window;

    public int Position { get; private set; }

    public bool TryRead<T>(out T value) where T : struct, IBinaryInteger<T>, IUnsignedNumber<T>
    {
        value = T.Zero;
        if (!TryReadBytes(value.GetByteCount(), out var bytes)) return false;
        value = bigEndian ? T.ReadBigEndian(bytes, isUnsigned: true) : T.ReadLittleEndian(bytes, isUnsigned: true);
        return true;
    }

    /// <summary>Reads a length or count: 8 bytes if <paramref name="wide"/>, otherwise 4 (GGUF version 1).</summary>
    public bool TryReadSize(bool wide, out ulong value)
    {
        if (wide) return TryRead(out value);
        var enough = TryRead(out uint narrow);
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
