using Microsoft.Win32.SafeHandles;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add.Scanning;

/// <summary>Copies bytes at a file offset to the start of a buffer, and returns their number.</summary>
internal delegate int ByteSource(Span<byte> buffer, long offset);

/// <summary>
/// A read-only view of a file, a range of a file, or the concatenated parts of a split file. Only one part is open at a
/// time, because there may be hundreds. Sub-range views share that handle, and only the view that opened the files
/// needs to be disposed. Not thread-safe.
/// </summary>
internal sealed class FileRangeReader : IDisposable
{
    private readonly ImmutableArray<FileSegment> _segments;
    private readonly CachedFileHandle _open;

    private FileRangeReader(IEnumerable<FileSegment> segments, CachedFileHandle open) =>
        (_segments, _open) = ([.. segments], open);

    private readonly record struct FileSegment(string Path, long Offset, long Bytes, ByteSource? Source = null);

    public long Length => _segments.Sum(segment => segment.Bytes);

    /// <summary>Opens files as one sequence of bytes.</summary>
    /// <exception cref="IOException">One of the files cannot be opened.</exception>
    public static FileRangeReader Open(params IEnumerable<(string FullPath, long Bytes)> files)
    {
        var reader = new FileRangeReader(
            files.Select(file => new FileSegment(file.FullPath, 0, file.Bytes)), new CachedFileHandle());
        // Report an unreadable part now, so that a parser does not mistake it for damage.
        foreach (var segment in reader._segments) reader._open.SwitchTo(segment.Path);
        return reader;
    }

    /// <summary>Returns a view of a file that was downloaded into memory.</summary>
    public static FileRangeReader FromMemory(ReadOnlyMemory<byte> data) => FromSource(data.Length, (buffer, offset) =>
    {
        data.Span.Slice((int)offset, buffer.Length).CopyTo(buffer);
        return buffer.Length;
    });

    /// <summary>Returns a view of a file of a size in bytes. The source is never read past the end.</summary>
    public static FileRangeReader FromSource(long bytes, ByteSource source) =>
        new([new FileSegment("", 0, bytes, source)], new CachedFileHandle());

    /// <summary>Returns a view of a range, truncated at the end of the data.</summary>
    public FileRangeReader Slice(long offset, long bytes)
    {
        var taken = new List<FileSegment>();
        foreach (var segment in _segments)
        {
            var from = Math.Min(offset, segment.Bytes);
            var count = Math.Min(bytes, segment.Bytes - from);
            if (count > 0) taken.Add(segment with { Offset = segment.Offset + from, Bytes = count });
            offset -= from;
            bytes -= count;
        }
        return new FileRangeReader(taken, _open);
    }

    /// <summary>Reads up to a buffer's worth of bytes; returns 0 at the end.</summary>
    public int Read(Span<byte> buffer, long offset)
    {
        foreach (var segment in _segments)
        {
            if (offset < segment.Bytes)
            {
                var count = (int)Math.Min(buffer.Length, segment.Bytes - offset);
                return segment.Source?.Invoke(buffer[..count], segment.Offset + offset)
                    ?? RandomAccess.Read(_open.SwitchTo(segment.Path), buffer[..count], segment.Offset + offset);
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

    public void Dispose() => _open.Dispose();

    private sealed class CachedFileHandle : IDisposable
    {
        private SafeFileHandle? _handle;
        private string _path = "";

        public SafeFileHandle SwitchTo(string path)
        {
            if (_handle is not null && _path == path) return _handle;
            Dispose();
            (_handle, _path) = (FileHasher.Open(path), path);
            return _handle;
        }

        public void Dispose()
        {
            _handle?.Dispose();
            _handle = null;
        }
    }
}
