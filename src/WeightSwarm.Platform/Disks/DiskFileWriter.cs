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
    private int _buffered;
    private bool _hasFailed;

    /// <summary>Writes or buffers bytes at a file offset. The caller may reuse their memory on return.</summary>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, long offset)
    {
        _buffer ??= ArrayPool<byte>.Shared.Rent(BufferBytes);
        while (!bytes.IsEmpty)
        {
            if (_buffered == BufferBytes || offset != _offset + _buffered) await DrainAsync();
            if (_buffered == 0) _offset = offset;
            var count = Math.Min(bytes.Length, BufferBytes - _buffered);
            bytes[..count].CopyTo(_buffer.AsMemory(_buffered));
            _buffered += count;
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
            if (!_hasFailed) await DrainAsync();
        }
        finally
        {
            // An abandoned write may still be reading the buffer.
            if (!_hasFailed && _buffer is not null) ArrayPool<byte>.Shared.Return(_buffer);
            if (_file is { } file) await Disk.CloseAsync(path, file);
        }
    }

    private async Task DrainAsync()
    {
        if (_buffered == 0) return;
        await RunAsync(file => RandomAccess.Write(file, _buffer.AsSpan(0, _buffered), _offset), Disk.SlowSeconds);
        _buffered = 0;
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
            _hasFailed = true;
            if (e.HResult == Errno.NoSpace) throw new NoSpaceForFileException(path, e.Message);
            throw;
        }
    }
}
