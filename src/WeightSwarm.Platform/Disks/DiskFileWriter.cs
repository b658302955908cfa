using System.Buffers;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Platform.Disks;

/// <summary>
/// Writes a stream of blocks to an existing file, through the <see cref="Disk"/> that contains it. Consecutive blocks
/// are buffered, because each operation costs a switch to a disk thread. Not thread-safe.
/// </summary>
/// <remarks>
/// Every method can throw <see cref="VolumeNotRespondingException"/> or another <see cref="IOException"/>. After that,
/// the bytes given since the last flush may be lost, and the writer must be disposed.
/// </remarks>
public sealed class DiskFileWriter(string path) : IAsyncDisposable
{
    private const int BufferBytes = 1 << 20;

    private byte[]? _buffer;
    private SafeFileHandle? _file;
    private long _offset;

    /// <summary>The number of the latest bytes that are not in the file yet.</summary>
    public int BufferedBytes { get; private set; }

    /// <summary>Whether an operation has failed.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Writes or buffers bytes at a file offset. The caller may reuse their memory on return.</summary>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, long offset)
    {
        _buffer ??= ArrayPool<byte>.Shared.Rent(BufferBytes);
        while (!bytes.IsEmpty)
        {
            if (BufferedBytes == BufferBytes || offset != _offset + BufferedBytes) await DrainAsync();
            if (BufferedBytes == 0) _offset = offset;
            var count = Math.Min(bytes.Length, BufferBytes - BufferedBytes);
            bytes[..count].CopyTo(_buffer.AsMemory(BufferedBytes));
            BufferedBytes += count;
            offset += count;
            bytes = bytes[count..];
        }
    }

    /// <summary>Makes all bytes given so far durable.</summary>
    public async Task FlushAsync()
    {
        await DrainAsync();
        await RunAsync(RandomAccess.FlushToDisk, Disk.BackgroundSeconds);
    }

    /// <summary>Writes the buffered bytes, unless an operation has failed, and closes the file. Call it once.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            if (!HasFailed) await DrainAsync();
        }
        finally
        {
            // An abandoned write may still be reading the buffer.
            if (!HasFailed && _buffer is not null) ArrayPool<byte>.Shared.Return(_buffer);
            if (_file is { } file) await Disk.CloseAsync(path, file);
        }
    }

    /// <summary>Writes the buffered bytes to the file, without flushing it.</summary>
    public async Task DrainAsync()
    {
        if (BufferedBytes == 0) return;
        await RunAsync(file => RandomAccess.Write(file, _buffer.AsSpan(0, BufferedBytes), _offset), Disk.SlowSeconds);
        BufferedBytes = 0;
    }

    private async Task RunAsync(Action<SafeFileHandle> operation, int seconds)
    {
        try
        {
            await Disk.AccessAsync(path, DiskAccess.Write, seconds, () =>
            {
                _file ??= File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
                operation(_file);
            });
        }
        catch (Exception e)
        {
            HasFailed = true;
            if (e.HResult == Errno.NoSpace) throw new NoSpaceForFileException(path, e.Message);
            throw;
        }
    }
}
