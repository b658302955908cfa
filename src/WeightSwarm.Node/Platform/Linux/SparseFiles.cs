using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>
/// Whether a file system keeps holes: parts of a file to which nothing was written, and which take no room. exFAT and
/// FAT, which most USB disks have, do not: there a file takes all of its length as soon as its last byte is written.
/// </summary>
internal static class SparseFiles
{
    // More than any file system's smallest unit, and nothing that a USB stick takes long for.
    private const long ProbeBytes = 4 << 20;

    // SEEK_DATA, SEEK_HOLE and ENXIO of lseek(2).
    private const int SeekData = 3, SeekHole = 4, NoMoreData = 6;

    /// <summary>
    /// The first offset with data at or after the given one; <see cref="long.MaxValue"/> if there is none. Where the
    /// file system cannot tell, everything is data.
    /// </summary>
    public static long FindData(SafeFileHandle file, long offset) =>
        Libc.Seek(file, offset, SeekData) is >= 0 and var found ? found
            : Marshal.GetLastPInvokeError() == NoMoreData ? long.MaxValue : offset;

    /// <summary>The offset of a file's first hole, or null. Compression alone does not count.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    public static long? FindHole(string path)
    {
        if (FileFacts.Of(path) is not { Kind: FileKind.File } facts || facts.BlockBytes >= facts.Bytes) return null;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        return Libc.Seek(file, 0, SeekHole) is >= 0 and var hole && hole < facts.Bytes ? hole : null;
    }

    /// <summary>Tries it with a file that is gone on return.</summary>
    /// <param name="folder">Absolute; must exist.</param>
    /// <exception cref="IOException">Nothing can be written there, or there is no room for the file.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not write there.</exception>
    public static bool AreKeptIn(string folder)
    {
        var path = Path.Combine(folder, $".{Guid.NewGuid():N}{AtomicFile.TemporarySuffix}");
        try
        {
            using var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
            RandomAccess.Write(file, [1], ProbeBytes - 1);
            // Some count the blocks of a file only when it is written out.
            RandomAccess.FlushToDisk(file);
            return FileFacts.Of(path) is { } facts && facts.BlockBytes < ProbeBytes / 2;
        }
        finally
        {
            File.Delete(path);
        }
    }
}
