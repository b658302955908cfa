using Microsoft.Win32.SafeHandles;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Import.Add.Scanning;

/// <summary>
/// A read-only view of a file, a range of a file, or the concatenated parts of a split file. The view that opened the
/// files closes them; a sub-range view owns no handles.
/// </summary>
internal sealed class FileRangeReader : IDisposable
{
    private readonly ImmutableArray<Segment> _segments;

    private FileRangeReader(IEnumerable<Segment> segments) => _segments = [.. segments];

    private readonly record struct Segment(SafeFileHandle File, long Offset, long Bytes);

    public long Length => _segments.Sum(segment => segment.Bytes);

    /// <summary>Opens files as one sequence of bytes.</summary>
    public static FileRangeReader Open(params IEnumerable<(string FullPath, long Bytes)> files)
    {
        var segments = new List<Segment>();
        try
        {
            foreach (var (path, bytes) in files) segments.Add(new Segment(FileHasher.Open(path), 0, bytes));
            return new FileRangeReader(segments);
        }
        catch
        {
            foreach (var segment in segments) segment.File.Dispose();
            throw;
        }
    }

    /// <summary>Returns a view of a range, truncated at the end of the data.</summary>
    public FileRangeReader Slice(long offset, long bytes)
    {
        var taken = new List<Segment>();
        foreach (var segment in _segments)
        {
            var from = Math.Min(offset, segment.Bytes);
            var count = Math.Min(bytes, segment.Bytes - from);
            if (count > 0) taken.Add(segment with { Offset = segment.Offset + from, Bytes = count });
            offset -= from;
            bytes -= count;
        }
        return new FileRangeReader(taken);
    }

    /// <summary>Reads up to a buffer's worth of bytes; returns 0 at the end.</summary>
    public int Read(Span<byte> buffer, long offset)
    {
        foreach (var segment in _segments)
        {
            if (offset < segment.Bytes)
            {
                var count = (int)Math.Min(buffer.Length, segment.Bytes - offset);
                return RandomAccess.Read(segment.File, buffer[..count], segment.Offset + offset);
            }
            offset -= segment.Bytes;
        }
        return 0;
    }

    /// <summary>Reads <paramref name="count"/> bytes, or fewer at the end.</summary>
    public byte[] Read(long offset, int count)
    {
        var buffer = new byte[(int)Math.Clamp(Length - offset, 0, count)];
        var filled = 0;
        while (filled < buffer.Length)
        {
            var read = Read(buffer.AsSpan(filled), offset + filled);
            if (read == 0) break;
            filled += read;
        }
        return filled == buffer.Length ? buffer : buffer[..filled];
    }

    public void Dispose()
    {
        foreach (var segment in _segments) segment.File.Dispose();
    }
}
