namespace WeightSwarm.Platform.Linux;

/// <summary>The type of a file system entry.</summary>
public enum FileKind
{
    /// <summary>A regular file.</summary>
    File,
    /// <summary>A folder.</summary>
    Folder,
    /// <summary>A symbolic link that was not followed.</summary>
    Link,
    /// <summary>A Unix socket.</summary>
    Socket,
    /// <summary>A device or a pipe.</summary>
    Other,
}

/// <summary>File metadata from statx(2). Symbolic links are not followed.</summary>
/// <param name="Kind">File type.</param>
/// <param name="Bytes">Apparent size.</param>
/// <param name="AllocatedBytes">Allocated size: 512 times the block count. Less than the size for a sparse
/// file.</param>
/// <param name="ModifiedNs">Modification time, Unix nanoseconds.</param>
/// <param name="Device">The volume's device number; may change after a reboot.</param>
/// <param name="Inode">Inode number.</param>
/// <param name="Links">Number of hard links.</param>
public sealed record FileMetadata(
    FileKind Kind, long Bytes, long AllocatedBytes, long ModifiedNs, ulong Device, ulong Inode, int Links)
{
    /// <summary>Reads a path's metadata. Returns null if the path does not exist.</summary>
    /// <exception cref="IOException">The file system returned an error.</exception>
    public static FileMetadata? Read(string path) => Posix.Statx(Path.GetFullPath(path)) is not { } stat ? null : new(
        stat.Kind, (long)stat.Size, (long)stat.Blocks * 512, stat.ModifiedNs, stat.Device, stat.Inode, (int)stat.Links);
}
