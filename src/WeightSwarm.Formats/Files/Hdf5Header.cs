using System.Buffers.Binary;

namespace WeightSwarm.Formats.Files;

/// <summary>The superblock of an HDF5 file (HDF5 File Format Specification, section II.A).</summary>
public static class Hdf5Header
{
    private static ReadOnlySpan<byte> Magic => [0x89, (byte)'H', (byte)'D', (byte)'F', 0x0D, 0x0A, 0x1A, 0x0A];

    /// <summary>Whether a file starts with the HDF5 signature.</summary>
    public static bool IsHdf5(ReadOnlySpan<byte> head) => head.StartsWith(Magic);

    /// <summary>
    /// Returns the file size declared in the superblock, in bytes; 0 if the file does not use the usual 8-byte offsets.
    /// </summary>
    public static long GetDeclaredSize(ReadOnlySpan<byte> head)
    {
        if (!IsHdf5(head) || head.Length < 48) return 0;
        var (size, at) = head[8] switch
        {
            0 => (head[13], 40),
            1 => (head[13], 44),
            2 or 3 => (head[9], 28),
            _ => ((byte)0, 0),
        };
        if (size != 8 || head.Length < at + 8) return 0;
        return Math.Max(BinaryPrimitives.ReadInt64LittleEndian(head[at..]), 0);
    }
}
