using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// Reads with O_DIRECT, so that the page cache neither masks corruption on disk nor fills with unwanted data. Where
/// that is unsupported, cached pages are dropped before and after each read instead.
/// </summary>
internal sealed class UncachedDiskReader : IScrubReader
{
    /// <summary>Maximum size of one read.</summary>
    public const int BlockBytes = 1 << 20;

    private const int Alignment = 4096;

    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(BlockBytes + Alignment, pinned: true);
    private readonly int _start;

    public UncachedDiskReader()
    {
        var address = Marshal.UnsafeAddrOfPinnedArrayElement(_buffer, 0);
        _start = (int)((Alignment - address % Alignment) % Alignment);
    }

    public (PathEntryKind Content, long Bytes) Stat(string path, bool followLinks)
    {
        if (DiskFiles.Stat(path, followLinks, out var error) is { } stamp)
            return (stamp.Kind == FileKind.File ? PathEntryKind.File : PathEntryKind.Other, stamp.Bytes);
        // ENOTDIR: a parent path is not a folder.
        if (error is LinuxFileSyscalls.NotFound or LinuxFileSyscalls.NotAFolder) return (PathEntryKind.Nothing, 0);
        throw new IOException($"'{path}': {LinuxFileSyscalls.Describe(error)}", error);
    }

    public IScrubbedFileReader Open(string path, bool followLinks)
    {
        var direct = ScrubSyscalls.Open(path, followLinks, bypassCache: true, out var error);
        if (direct is not null) return new DirectIoFile(this, direct, isDirect: true);
        if (error == LinuxFileSyscalls.Invalid && ScrubSyscalls.Open(path, followLinks, false, out error) is { } cached)
            return new DirectIoFile(this, cached, isDirect: false);
        throw new IOException($"'{path}' cannot be opened: {LinuxFileSyscalls.Describe(error)}", error);
    }

    private sealed class DirectIoFile(UncachedDiskReader reader, SafeFileHandle handle, bool isDirect)
        : IScrubbedFileReader
    {
        public ReadOnlySpan<byte> Read(long offset, int max)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(max, BlockBytes);
            if (!isDirect) LinuxFileSyscalls.DropCached(handle, offset, max);
            // Direct I/O reads complete disk blocks only.
            var alignedBytes = (max + Alignment - 1) / Alignment * Alignment;
            var read = Fill(offset, alignedBytes);
            if (!isDirect) LinuxFileSyscalls.DropCached(handle, offset, max);
            return reader._buffer.AsSpan(reader._start, Math.Min(read, max));
        }

        public void Dispose() => handle.Dispose();

        private int Fill(long offset, int bytes)
        {
            var read = 0;
            while (read < bytes)
            {
                var more = RandomAccess.Read(
                    handle, reader._buffer.AsSpan(reader._start + read, bytes - read), offset + read);
                read += more;
                // A read that ends mid-block has reached the end of the file.
                if (more == 0 || read % Alignment != 0) break;
            }
            return read;
        }
    }
}
