using System.Buffers.Binary;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>The start of NumPy's .npy (numpy/lib/format.py): a magic, a length, and what the array is.</summary>
/// <param name="HasObjects">The array is one of Python's objects: a pickle follows, and not numbers.</param>
/// <param name="DataOffset">Where the data begins.</param>
public sealed record NumpyHeader(bool HasObjects, long DataOffset)
{
    /// <summary>Whether a file starts as an array.</summary>
    public static bool IsNumpy(ReadOnlySpan<byte> head) =>
        head.Length > 10 && head[0] == 0x93 && head[1..].StartsWith("NUMPY"u8);

    /// <summary>Reads the first bytes of a file; null for what is no array.</summary>
    public static NumpyHeader? Read(ReadOnlySpan<byte> head)
    {
        if (!IsNumpy(head) || head.Length < 12) return null;
        var isWide = head[6] > 1;
        var start = isWide ? 12 : 10;
        long length = isWide
            ? BinaryPrimitives.ReadUInt32LittleEndian(head[8..]) : BinaryPrimitives.ReadUInt16LittleEndian(head[8..]);
        var text = head[start..(int)Math.Min(start + length, head.Length)];
        // '|O' alone, and 'O' with any byte order within the description of a structure.
        var hasObjects = text.IndexOf("|O"u8) >= 0 || text.IndexOf("'O'"u8) >= 0;
        return new NumpyHeader(hasObjects, start + length);
    }
}
