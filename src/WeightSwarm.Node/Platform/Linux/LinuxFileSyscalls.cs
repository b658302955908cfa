using System.Runtime.InteropServices;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>Linux file calls that .NET does not expose: statx, renameat2, fsync, posix_fadvise and fcntl.</summary>
internal static class LinuxFileSyscalls
{
    public const int NotFound = 2, NoAccess = 13, Exists = 17, OtherVolume = 18, NotAFolder = 20, Invalid = 22;

    private const int NotPermitted = 1, NotImplemented = 38, NotSupported = 95; // EPERM, ENOSYS, EOPNOTSUPP
    private const int CreateNew = 0x1 | 0x40 | 0x80;                            // O_WRONLY | O_CREAT | O_EXCL
    private const int OwnerOnly = 0b110_000_000;

    private const int NoFollow = 0x100, EmptyPath = 0x1000;
    private const uint BasicStats = 0x7FF;
    private const uint NoReplace = 1;
    private const int Sequential = 2, WillNeed = 3, DontNeed = 4;
    private const int ReadAheadStep = 128 << 10;
    private const int SetSignal = 10, SetLease = 1024, ReadLease = 0, NoLease = 2, Urgent = 23, TryAgain = 11;

    /// <summary>Calls statx(2) on a path. On failure, returns null and sets the error number.</summary>
    public static FileChangeStamp? Stat(string path, bool followLinks, out int error)
    {
        var failed = Libc.Statx(Libc.CurrentFolder, path, followLinks ? 0 : NoFollow, BasicStats, out var stat) != 0;
        error = failed ? Marshal.GetLastPInvokeError() : 0;
        return failed ? null : ToStamp(stat);
    }

    /// <summary>Calls statx(2) on an open file.</summary>
    public static FileChangeStamp Stat(SafeHandle file)
    {
        var held = false;
        file.DangerousAddRef(ref held);
        try
        {
            var fd = (int)file.DangerousGetHandle();
            if (Libc.Statx(fd, "", EmptyPath, BasicStats, out var stat) != 0)
                throw new IOException($"statx: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
            return ToStamp(stat);
        }
        finally
        {
            if (held) file.DangerousRelease();
        }
    }

    /// <summary>Returns a path that refers to an open file or folder for as long as it stays open.</summary>
    public static string GetProcPath(SafeHandle file) => $"/proc/self/fd/{file.DangerousGetHandle()}";

    /// <summary>Renames a file without replacing another. Returns 0 or the error number.</summary>
    public static int RenameNoReplace(string from, string to)
    {
        var error = Rename(from, to, NoReplace);
        // Some FUSE and network file systems do not support RENAME_NOREPLACE.
        if (error is not (Invalid or NotImplemented)) return error;
        error = Link(from, to);
        if (error == 0) File.Delete(from);
        return error is NotPermitted or NotImplemented or NotSupported ? RenameOverPlaceholder(from, to) : error;
    }

    /// <summary>
    /// Renames without overwriting on volumes that lack hard links: reserves the new name with an empty file, then
    /// renames over it.
    /// </summary>
    private static int RenameOverPlaceholder(string from, string to)
    {
        var descriptor = Libc.Open(to, CreateNew | LinuxOpenFlags.CloseOnExec, OwnerOnly);
        if (descriptor < 0) return Marshal.GetLastPInvokeError();
        _ = Libc.Close(descriptor);
        var error = Rename(from, to, flags: 0);
        if (error != 0) File.Delete(to);
        return error;
    }

    private static int Rename(string from, string to, uint flags) =>
        Libc.Rename(Libc.CurrentFolder, from, Libc.CurrentFolder, to, flags) == 0 ? 0 : Marshal.GetLastPInvokeError();

    /// <summary>Creates a hard link without replacing anything. Returns 0 or the error number.</summary>
    private static int Link(string from, string to) =>
        Libc.Link(from, to) == 0 ? 0 : Marshal.GetLastPInvokeError();

    /// <summary>Syncs a file. Returns 0 or the error number; 0 if the file system does not support fsync.</summary>
    public static int Flush(SafeHandle file)
    {
        var error = Libc.Fsync((int)file.DangerousGetHandle()) == 0 ? 0 : Marshal.GetLastPInvokeError();
        return error is Invalid or NotSupported ? 0 : error;
    }

    /// <summary>Syncs a folder. Returns 0 or the error number; 0 if unsupported (FUSE, network file systems).</summary>
    public static int FlushFolder(string path)
    {
        var fd = Libc.Open(path, LinuxOpenFlags.Current.Folder | LinuxOpenFlags.CloseOnExec, 0);
        if (fd < 0) return Marshal.GetLastPInvokeError();
        var error = Libc.Fsync(fd) == 0 ? 0 : Marshal.GetLastPInvokeError();
        _ = Libc.Close(fd);
        return error == Invalid ? 0 : error;
    }

    /// <summary>Advises the kernel that the file is read sequentially, so that it reads further ahead.</summary>
    public static void AdviseSequential(SafeHandle file) => _ = Libc.Fadvise(file, 0, 0, Sequential);

    /// <summary>Advises the kernel to prefetch a range. Errors are ignored.</summary>
    public static void ReadAhead(SafeHandle file, long offset, long bytes)
    {
        // One call prefetches at most the disk's read-ahead size, usually 128 KiB.
        for (var at = 0L; at < bytes; at += ReadAheadStep)
            _ = Libc.Fadvise(file, offset + at, Math.Min(ReadAheadStep, bytes - at), WillNeed);
    }

    /// <summary>Advises the kernel to drop a range from the page cache. Errors are ignored.</summary>
    public static void DropCached(SafeHandle file, long offset, long bytes) =>
        _ = Libc.Fadvise(file, offset, bytes, DontNeed);

    /// <summary>
    /// Whether any process has the file open for writing. Null if unknown, as for other users' files and on network
    /// volumes.
    /// </summary>
    /// <param name="file">Must be open read-only.</param>
    public static bool? HasWriter(SafeHandle file)
    {
        // A read lease is denied while there is a writer. A writer that arrives during the lease triggers a signal. The
        // default, SIGIO, would terminate the process, so use SIGURG, which is ignored.
        _ = Libc.Fcntl(file, SetSignal, Urgent);
        if (Libc.Fcntl(file, SetLease, ReadLease) != 0)
            return Marshal.GetLastPInvokeError() == TryAgain ? true : null;
        _ = Libc.Fcntl(file, SetLease, NoLease);
        return false;
    }

    public static string Describe(int error) => Marshal.GetPInvokeErrorMessage(error);

    /// <summary>Creates an exception for the last failed system call, which was made on the given path.</summary>
    public static IOException CreateLastError(string path) =>
        new($"'{path}': {Describe(Marshal.GetLastPInvokeError())}");

    private static FileChangeStamp ToStamp(in StatxResult s) => new(
        (long)s.Size, ToNanoseconds(s.ModifiedSeconds, s.ModifiedNanoseconds),
        ToNanoseconds(s.ChangedSeconds, s.ChangedNanoseconds), s.Inode, ((ulong)s.DeviceMajor << 32) | s.DeviceMinor,
        GetKind(s.Mode));

    private static long ToNanoseconds(long seconds, uint nanoseconds) => seconds * 1_000_000_000 + nanoseconds;

    /// <summary>Returns the file type encoded in a mode. The mask is S_IFMT from inode(7).</summary>
    internal static FileKind GetKind(ushort mode) => (mode & 0xF000) switch
    {
        0x8000 => FileKind.File,
        0x4000 => FileKind.Folder,
        0xA000 => FileKind.Link,
        0xC000 => FileKind.Socket,
        _ => FileKind.Other,
    };
}
