using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Platform.Linux;

/// <summary>
/// Detects sparse file support and finds holes (unwritten ranges that use no space). exFAT and FAT, used on most USB
/// disks, have no holes: a file occupies its full length as soon as its last byte is written.
/// </summary>
public static class SparseFiles
{
    // Larger than any file system's allocation unit, but quick to write even on a USB stick.
    private const long ProbeBytes = 4 << 20;

    // SEEK_DATA, SEEK_HOLE and ENXIO of lseek(2).
    private const int SeekData = 3, SeekHole = 4, NoMoreData = 6;

    /// <summary>Appends a hole, if necessary, so that a file has at least this many bytes.</summary>
    public static void Extend(SafeFileHandle file, long bytes)
    {
        if (RandomAccess.GetLength(file) < bytes) RandomAccess.SetLength(file, bytes);
    }

    /// <summary>
    /// Returns the first offset with data at or after the given one, or <see cref="long.MaxValue"/> if there is none.
    /// If the file system cannot report holes, everything counts as data.
    /// </summary>
    public static long FindData(SafeFileHandle file, long offset) =>
        Libc.Seek(file, offset, SeekData) is >= 0 and var found ? found
            : Marshal.GetLastPInvokeError() == NoMoreData ? long.MaxValue : offset;

    /// <summary>Returns the first offset of a hole at or after the given one; the end of the file is a hole.</summary>
    public static long FindHole(SafeFileHandle file, long offset) =>
        Libc.Seek(file, offset, SeekHole) is >= 0 and var found ? found
        : Marshal.GetLastPInvokeError() == NoMoreData ? offset : RandomAccess.GetLength(file);

    /// <summary>
    /// Returns the offset of a file's first hole; null if it has none. A compressed file also occupies less than its
    /// size, but is not mistaken for a sparse one.
    /// </summary>
    public static long? FindHole(string path)
    {
        if (FileMetadata.Read(path) is not { Kind: FileKind.File } stat || stat.AllocatedBytes >= stat.Bytes)
            return null;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        return Libc.Seek(file, 0, SeekHole) is >= 0 and var hole && hole < stat.Bytes ? hole : null;
    }

    /// <summary>Tests for sparse file support using a temporary file.</summary>
    /// <param name="folder">Absolute; must exist.</param>
    /// <exception cref="IOException">The folder is not writable, or there is no space for the file.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not write there.</exception>
    internal static bool AreSupportedIn(string folder)
    {
        var path = Path.Combine(folder, $".{Guid.NewGuid():N}{AtomicFile.TemporarySuffix}");
        try
        {
            using var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
            RandomAccess.Write(file, [1], ProbeBytes - 1);
            // Some file systems count a file's blocks only once it is flushed.
            RandomAccess.FlushToDisk(file);
            return FileMetadata.Read(path) is { } stat && stat.AllocatedBytes < ProbeBytes / 2;
        }
        finally
        {
            File.Delete(path);
        }
    }

    /// <summary>Tests whether holes can be punched, using a temporary file.</summary>
    /// <inheritdoc cref="AreSupportedIn"/>
    public static bool CanPunchIn(string folder)
    {
        var path = Path.Combine(folder, $".{Guid.NewGuid():N}{AtomicFile.TemporarySuffix}");
        try
        {
            File.WriteAllBytes(path, [1]);
            return Posix.PunchHole(path, 0, 1);
        }
        finally
        {
            File.Delete(path);
        }
    }
}
