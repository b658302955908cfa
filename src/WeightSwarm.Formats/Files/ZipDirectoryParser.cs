using System.Buffers.Binary;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// A file inside a zip archive that needs to be inspected, with the file offset of its local header, its stored size
/// and its method (0 stored, 8 deflated). The name is for messages only. An encrypted member is unreadable.
/// </summary>
public sealed record ZipMember(string Name, long Offset, long Bytes, int Method, bool IsEncrypted);

/// <summary>
/// Parses a zip archive's central directory. Checks that members are within the file, and keeps only those that may
/// contain pickles or settings.
/// </summary>
public sealed class ZipDirectoryParser(string file, ZipEndRecord end)
    : StreamingFileParser(file, MaxItemBytes, end.Offset)
{
    /// <summary>Maximum number of members inspected.</summary>
    public const int MaxMembers = 10_000;

    private const int MaxItemBytes = 1 << 18;
    private const int HeaderBytes = 46;

    private readonly List<ZipMember> _members = [];
    private long _seen;

    /// <summary>The archive members to inspect: pickles (*.pkl), arrays (*.npy) and Keras' config.json.</summary>
    public ImmutableArray<ZipMember> Members => [.. _members];
    /// <summary>Whether there are more than <see cref="MaxMembers"/> members to inspect.</summary>
    public bool HasMore { get; private set; }
    /// <summary>Whether the archive contains TorchScript Python code.</summary>
    public bool HasCode { get; private set; }

    /// <inheritdoc/>
    protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
    {
        if (Position >= end.Offset + end.Bytes)
        {
            Finish();
            return 0;
        }
        if (window.Length < HeaderBytes) return 0;
        if (!window.StartsWith("PK\u0001\u0002"u8)) Fail(Position, "the archive's directory is damaged");
        var name = BinaryPrimitives.ReadUInt16LittleEndian(window[28..]);
        var extra = BinaryPrimitives.ReadUInt16LittleEndian(window[30..]);
        var entryBytes = HeaderBytes + name + extra;
        if (IsDone || window.Length < entryBytes) return 0;
        Skip(BinaryPrimitives.ReadUInt16LittleEndian(window[32..]));
        ReadMember(window[..HeaderBytes], window.Slice(HeaderBytes, name), window.Slice(HeaderBytes + name, extra));
        _seen++;
        return entryBytes;
    }

    /// <inheritdoc/>
    protected override void OnEndOfFile()
    {
        if (Position >= end.Offset + end.Bytes) Finish();
        else Fail(Offset, "the archive's directory ends in the middle of an entry");
    }

    private void Finish()
    {
        if (_seen != end.Members)
            Fail(Position, $"the archive's directory lists {_seen} members, but its end record declares {end.Members}");
        Complete();
    }

    private void ReadMember(ReadOnlySpan<byte> header, ReadOnlySpan<byte> name, ReadOnlySpan<byte> extra)
    {
        ulong stored = BinaryPrimitives.ReadUInt32LittleEndian(header[20..]);
        ulong uncompressed = BinaryPrimitives.ReadUInt32LittleEndian(header[24..]);
        ulong offset = BinaryPrimitives.ReadUInt32LittleEndian(header[42..]);
        ApplyZip64Field(extra, ref uncompressed, ref stored, ref offset);
        var directoryStart = (ulong)(end.Offset - end.PrefixBytes);
        if (offset > directoryStart || stored > directoryStart - offset)
        {
            Fail(Position, $"the member '{JsonChunkParser.Abbreviate(name)}' has {stored} bytes at {offset}, but the " +
                $"archive's directory starts at {directoryStart}: part of the archive is missing");
            return;
        }
        HasCode |= name.EndsWith(".py"u8) && name.IndexOf("/code/"u8) >= 0;
        if (!name.EndsWith(".pkl"u8) && !name.EndsWith(".pickle"u8) && !name.EndsWith(".npy"u8)
            && !name.SequenceEqual("config.json"u8)) return;
        HasMore |= _members.Count == MaxMembers;
        if (HasMore) return;
        var encrypted = (header[8] & 1) != 0;
        var method = BinaryPrimitives.ReadUInt16LittleEndian(header[10..]);
        _members.Add(new ZipMember(
            Encoding.UTF8.GetString(name), (long)offset + end.PrefixBytes, (long)stored, method, encrypted));
    }

    /// <summary>
    /// Reads the zip64 extra field, which lists in order the values that are 0xFFFFFFFF in the header.
    /// </summary>
    private static void ApplyZip64Field(
        ReadOnlySpan<byte> extra, ref ulong uncompressed, ref ulong stored, ref ulong offset)
    {
        while (extra.Length >= 4)
        {
            var size = BinaryPrimitives.ReadUInt16LittleEndian(extra[2..]);
            if (size > extra.Length - 4) return;
            var field = extra.Slice(4, size);
            if (BinaryPrimitives.ReadUInt16LittleEndian(extra) == 1)
            {
                ReadZip64Value(ref field, ref uncompressed);
                ReadZip64Value(ref field, ref stored);
                ReadZip64Value(ref field, ref offset);
                return;
            }
            extra = extra[(4 + size)..];
        }
    }

    private static void ReadZip64Value(ref ReadOnlySpan<byte> field, ref ulong number)
    {
        if (number != uint.MaxValue || field.Length < 8) return;
        number = BinaryPrimitives.ReadUInt64LittleEndian(field);
        field = field[8..];
    }
}
