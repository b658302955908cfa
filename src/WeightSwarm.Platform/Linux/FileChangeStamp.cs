using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Platform.Linux;

/// <summary>Metadata from statx(2) that shows whether a file has changed without reading it.</summary>
/// <param name="Bytes">File size.</param>
/// <param name="ModifiedNs">Time of the last content change (mtime), Unix nanoseconds.</param>
/// <param name="ChangedNs">Time of the last change to content, link count or permissions (ctime); cannot be
/// set.</param>
/// <param name="Inode">Inode number.</param>
/// <param name="Device">The volume's device number.</param>
/// <param name="Kind">File type.</param>
public readonly record struct FileChangeStamp(
    long Bytes, long ModifiedNs, long ChangedNs, ulong Inode, ulong Device, FileKind Kind)
{
    /// <summary>Reads a file's stamp, following symbolic links; null if it is missing or inaccessible.</summary>
    public static FileChangeStamp? Read(string path) => LinuxFileSyscalls.Stat(path, followLinks: true, out _);

    /// <summary>Reads the change-detection metadata of an open file.</summary>
    public static FileChangeStamp Read(SafeFileHandle file) =>
        Libc.Statx(file, "", Libc.EmptyPath, Libc.BasicStats, out var stat) == 0 ? stat.ToStamp()
        : throw new IOException($"statx: {Marshal.GetLastPInvokeErrorMessage()}");

    /// <summary>
    /// Whether the content is unchanged since an earlier stamp: same file, size and modification time. Ignores
    /// <see cref="ChangedNs"/>, which also changes on rename, link and chmod.
    /// </summary>
    public bool HasSameContentAs(FileChangeStamp earlier) =>
        this with { ChangedNs = 0 } == earlier with { ChangedNs = 0 };
}
