using System.Buffers.Binary;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// The header of a NumPy .npy file (numpy/lib/format.py): magic, length and array description. If the array holds
/// Python objects, the data at <paramref name="DataOffset"/> is a pickle.
/// </summary>
public sealed record NumpyHeader(bool HasObjects, long DataOffset)
{
    /// <summary>Whether a file starts with the .npy signature.</summary>
    public static bool IsNumpy(ReadOnlySpan<byte> head) =>
        head.Length > 10 && head[0] == 0x93 && head[1..].StartsWith("NUMPY"u8);

    /// <summary>Parses a file's leading bytes. Returns null if they are not an .npy header.</summary>
    public static NumpyHeader? Read(ReadOnlySpan<byte> head)
    {
        if (!IsNumpy(head) || head.Length < 12) return null;
        var isWide = head[6] > 1;
        var start = isWide ? 12 : 10;
        long length = isWide
            ? BinaryPrimitives.ReadUInt32LittleEndian(head[8..]) : BinaryPrimitives.ReadUInt16LittleEndian(head[8..]);
        var text = head[start..(int)Math.Min(start + length, head.Length)];
        // Matches a plain '|O', or 'O' with any byte order inside a structured dtype.
        var hasObjects = text.IndexOf("|O"u8) >= 0 || text.IndexOf("'O'"u8) >= 0;
        return new NumpyHeader(hasObjects, start + length);
    }
}
