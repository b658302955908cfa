using System.Collections.Immutable;
using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Node.Import.Add.Scanning;

/// <summary>
/// A read-only view of a file, a range of a file, or the concatenated parts of a split file. The view that opened the
/// files closes them; a slice owns no handles.
/// </summary>
internal sealed class FileBytes : IDisposable
{
    private readonly ImmutableArray<Stretch> _stretches;

    private FileBytes(IEnumerable<Stretch> stretches) => _stretches = [.. stretches];

    private readonly record struct Stretch(SafeFileHandle File, long Offset, long Bytes);

    public long Length => _stretches.Sum(stretch => stretch.Bytes);

    /// <summary>Opens files as one sequence of bytes.</summary>
    /// <exception cref="IOException">A file cannot be opened.</exception>
    public static FileBytes Open(params IEnumerable<(string FullPath, long Bytes)> files)
    {
        var stretches = new List<Stretch>();
        try
        {
            foreach (var (path, bytes) in files) stretches.Add(new Stretch(WeightFile.Open(path), 0, bytes));
            return new FileBytes(stretches);
        }
        catch
        {
            foreach (var stretch in stretches) stretch.File.Dispose();
            throw;
        }
    }

    /// <summary>Returns a view of a range, truncated at the end of the data.</summary>
    public FileBytes Slice(long offset, long bytes)
    {
        var taken = new List<Stretch>();
        foreach (var stretch in _stretches)
        {
            var from = Math.Min(offset, stretch.Bytes);
            var count = Math.Min(bytes, stretch.Bytes - from);
            if (count > 0) taken.Add(stretch with { Offset = stretch.Offset + from, Bytes = count });
            offset -= from;
            bytes -= count;
        }
        return new FileBytes(taken);
    }

    /// <summary>Reads up to a buffer's worth of bytes; returns 0 at the end.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public int Read(Span<byte> buffer, long offset)
    {
        foreach (var stretch in _stretches)
        {
            if (offset < stretch.Bytes)
            {
                var count = (int)Math.Min(buffer.Length, stretch.Bytes - offset);
                return RandomAccess.Read(stretch.File, buffer[..count], stretch.Offset + offset);
            }
            offset -= stretch.Bytes;
        }
        return 0;
    }

    /// <summary>Reads <paramref name="count"/> bytes, or fewer at the end.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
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
        foreach (var stretch in _stretches) stretch.File.Dispose();
    }
}
