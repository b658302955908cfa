using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add.Formats;

/// <summary>A read-only stream over a range of a file.</summary>
internal sealed class FileRangeStream(FileRangeReader bytes) : Stream
{
    /// <summary>The most that an archive's reader may load as its directory: some 200,000 members of a zip.</summary>
    public const long MaxDirectoryBytes = 16 << 20;

    /// <summary>How much more may be read. A read beyond that throws <see cref="InvalidDataException"/>.</summary>
    public long BytesAllowed { get; set; } = long.MaxValue;

    public override bool CanRead => true;
    public override bool CanSeek => true;
    public override bool CanWrite => false;
    public override long Length { get; } = bytes.Length;

    public override long Position
    {
        get;
        set => field = value >= 0 ? value : throw new InvalidDataException("an offset is before the start of the file");
    }

    public override int Read(Span<byte> buffer)
    {
        if ((BytesAllowed -= Math.Clamp(Length - Position, 0, buffer.Length)) < 0)
            throw new InvalidDataException($"the archive's directory exceeds {MaxDirectoryBytes >> 20} MiB");
        var read = buffer.IsEmpty ? 0 : bytes.Read(buffer, Position);
        Position += read;
        return read;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) =>
        Position = offset + origin switch { SeekOrigin.Begin => 0, SeekOrigin.Current => Position, _ => Length };

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
