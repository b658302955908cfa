using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>What a path refers to.</summary>
public enum PathEntryKind
{
    /// <summary>The path does not exist.</summary>
    Nothing,
    /// <summary>A regular file.</summary>
    File,
    /// <summary>Anything but a regular file: a folder, an unexpected link or a device.</summary>
    Other,
}

/// <summary>
/// Reads files for verification from the disk, bypassing the cache. Not thread-safe. On failure, every call throws
/// IOException (with errno as HResult) or UnauthorizedAccessException.
/// </summary>
public interface IScrubReader
{
    /// <summary>
    /// Returns the kind and length of the entry at an absolute path. <paramref name="followLinks"/> is for the user's
    /// files, which may be symbolic links.
    /// </summary>
    (PathEntryKind Content, long Bytes) Stat(string path, bool followLinks);

    /// <summary>Opens a file. Call it inside <see cref="Disk.Run{T}"/>, and use the result only there.</summary>
    IScrubbedFileReader Open(string path, bool followLinks);
}

/// <summary>A file that is open for verification.</summary>
public interface IScrubbedFileReader : IDisposable
{
    /// <summary>
    /// Reads up to <paramref name="max"/> bytes (at most <see cref="UncachedDiskReader.BlockBytes"/>) from an offset
    /// aligned to a Merkle tree leaf; fewer only at the end of the file. The result is valid until the next read.
    /// </summary>
    ReadOnlySpan<byte> Read(long offset, int max);
}
