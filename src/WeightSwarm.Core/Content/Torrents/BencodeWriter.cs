using System.Buffers;
using System.Buffers.Text;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>
/// A forward-only bencode writer (BEP 3). It does not validate: the caller must write dictionary keys in ascending byte
/// order and close every container.
/// </summary>
internal sealed class BencodeWriter(int capacity = 256)
{
    private readonly ArrayBufferWriter<byte> _out = new(capacity);

    public BencodeWriter Dictionary() => Raw("d"u8);

    public BencodeWriter List() => Raw("l"u8);

    /// <summary>Closes the innermost dictionary or list.</summary>
    public BencodeWriter End() => Raw("e"u8);

    public BencodeWriter Bytes(ReadOnlySpan<byte> value)
    {
        WriteDecimal(value.Length);
        return Raw(":"u8).Raw(value);
    }

    /// <summary>Writes a string as UTF-8.</summary>
    public BencodeWriter Text(string value) => Bytes(Encoding.UTF8.GetBytes(value));

    public BencodeWriter Number(long value)
    {
        Raw("i"u8).WriteDecimal(value);
        return End();
    }

    /// <summary>Writes bytes that are already bencoded.</summary>
    public BencodeWriter Raw(ReadOnlySpan<byte> bencoded)
    {
        _out.Write(bencoded);
        return this;
    }

    public byte[] ToArray() => _out.WrittenSpan.ToArray();

    private void WriteDecimal(long value)
    {
        Utf8Formatter.TryFormat(value, _out.GetSpan(20), out var written);
        _out.Advance(written);
    }
}
