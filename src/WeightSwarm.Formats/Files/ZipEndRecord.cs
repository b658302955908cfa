using System.Buffers.Binary;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// The location of a zip archive's central directory (PKWARE's APPNOTE.TXT, sections 4.3.14 to 4.3.16).
/// <paramref name="Offset"/> is a file offset. <paramref name="PrefixBytes"/> precede the archive and must be added to
/// all offsets stored in it.
/// </summary>
public sealed record ZipEndRecord(long Offset, long Bytes, long Members, long PrefixBytes)
{
    /// <summary>Number of trailing bytes sufficient to hold the end records and a comment.</summary>
    public const int TailBytes = EndBytes + 65_535 + LocatorBytes + 4096;

    private const int EndBytes = 22, LocatorBytes = 20, Zip64EndBytes = 56;

    /// <summary>
    /// Finds the end record in a file's last <see cref="TailBytes"/> bytes, or all if it is shorter. Returns null if
    /// there is no consistent one.
    /// </summary>
    public static ZipEndRecord? Find(ReadOnlySpan<byte> tail, long fileBytes)
    {
        for (var at = tail.Length - EndBytes; at >= 0 && at >= tail.Length - EndBytes - 65_535; at--)
        {
            var record = tail[at..];
            if (!record.StartsWith("PK\u0005\u0006"u8)) continue;
            if (at + EndBytes + BinaryPrimitives.ReadUInt16LittleEndian(record[20..]) != tail.Length) continue;
            var tailOffset = fileBytes - tail.Length;
            return ReadZip64(tail, at, tailOffset) ?? ReadZip32(record, tailOffset + at);
        }
        return null;
    }

    private static ZipEndRecord? ReadZip32(ReadOnlySpan<byte> record, long recordOffset) => CreateIfValid(
        BinaryPrimitives.ReadUInt32LittleEndian(record[16..]), BinaryPrimitives.ReadUInt32LittleEndian(record[12..]),
        BinaryPrimitives.ReadUInt16LittleEndian(record[10..]), recordOffset);

    private static ZipEndRecord? ReadZip64(ReadOnlySpan<byte> tail, int at, long tailOffset)
    {
        var locator = at - LocatorBytes;
        if (locator < Zip64EndBytes || !tail[locator..].StartsWith("PK\u0006\u0007"u8)) return null;
        // The record directly precedes its locator. The locator's own offset is wrong if the archive has a prefix.
        var from = tail[..locator].LastIndexOf("PK\u0006\u0006"u8);
        if (from < 0 || locator - from < Zip64EndBytes) return null;
        var record = tail[from..];
        return CreateIfValid(
            BinaryPrimitives.ReadUInt64LittleEndian(record[48..]),
            BinaryPrimitives.ReadUInt64LittleEndian(record[40..]),
            BinaryPrimitives.ReadUInt64LittleEndian(record[32..]), tailOffset + from);
    }

    private static ZipEndRecord? CreateIfValid(ulong offset, ulong bytes, ulong members, long directoryEnd)
    {
        if (bytes > (ulong)directoryEnd || offset > (ulong)directoryEnd - bytes || members > bytes) return null;
        var start = directoryEnd - (long)bytes;
        return new ZipEndRecord(start, (long)bytes, (long)members, start - (long)offset);
    }
}
