using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Platform.Linux;

/// <summary>Linux file calls that .NET does not expose: open, statx, renameat2, posix_fadvise and fcntl.</summary>
public static class LinuxFileSyscalls
{
    /// <summary>ENOENT, EACCES, EEXIST, EXDEV, ENOTDIR and EINVAL.</summary>
    public const int NotFound = 2, NoAccess = 13, Exists = 17, OtherVolume = 18, NotAFolder = 20, Invalid = 22;

    internal const int NotPermitted = 1, NotImplemented = 38, NotSupported = 95;  // EPERM, ENOSYS, EOPNOTSUPP
    private const int CreateNew = 0x1 | 0x40 | 0x80;                            // O_WRONLY | O_CREAT | O_EXCL
    private const int OwnerOnly = 0b110_000_000;

    private const uint NoReplace = 1;
    private const int Sequential = 2, WillNeed = 3, DontNeed = 4;
    private const int ReadAheadStep = 128 << 10;
    private const int SetStatusFlags = 4; // F_SETFL
    private const int SetSignal = 10, SetLease = 1024, ReadLease = 0, NoLease = 2, Urgent = 23, TryAgain = 11;

    /// <summary>Calls statx(2) on a path. On failure, returns null and sets the error number.</summary>
    public static FileChangeStamp? Stat(string path, bool followLinks, out int error)
    {
        var flags = followLinks ? 0 : Libc.NoFollow;
        error = GetError(Libc.Statx(Libc.CurrentFolder, path, flags, Libc.BasicStats, out var stat));
        return error == 0 ? stat.ToStamp() : null;
    }

    /// <summary>Returns the error number of the call that has just returned this result; 0 for success.</summary>
    public static int GetError(int result) => result < 0 ? Marshal.GetLastPInvokeError() : 0;

    /// <summary>
    /// Calls open(2) with O_CLOEXEC. O_NONBLOCK applies only to opening, so that a named pipe cannot block this call.
    /// On failure, returns null and sets the error number.
    /// </summary>
    public static SafeFileHandle? Open(string path, int flags, out int error)
    {
        var descriptor = Libc.Open(path, flags | LinuxOpenFlags.CloseOnExec, OwnerOnly);
        error = GetError(descriptor);
        if (descriptor < 0) return null;
        var file = new SafeFileHandle(descriptor, ownsHandle: true);
        if ((flags & LinuxOpenFlags.NonBlocking) == 0) return file;
        // .NET reads a non-blocking descriptor like a pipe, and ignores the offset.
        error = GetError(Libc.Fcntl(file, SetStatusFlags, flags & ~LinuxOpenFlags.NonBlocking));
        if (error == 0) return file;
        file.Dispose();
        return null;
    }

    /// <summary>Returns a path that refers to an open file or folder for as long as it stays open.</summary>
    public static string GetProcPath(SafeHandle file) => $"/proc/self/fd/{file.DangerousGetHandle()}";

    /// <summary>Renames a file without replacing another. Returns 0 or the error number.</summary>
    public static int RenameNoReplace(string from, string to)
    {
        var error = Rename(from, to, NoReplace);
        // Some FUSE and network file systems do not support RENAME_NOREPLACE.
        if (error is not (Invalid or NotImplemented)) return error;
        error = GetError(Libc.Link(from, to));
        if (error == 0) File.Delete(from);
        return error is NotPermitted or NotImplemented or NotSupported ? RenameOverPlaceholder(from, to) : error;
    }

    /// <summary>
    /// Renames without overwriting on volumes that lack hard links: reserves the new name with an empty file, then
    /// renames over it.
    /// </summary>
    private static int RenameOverPlaceholder(string from, string to)
    {
        Open(to, CreateNew, out var error)?.Dispose();
        if (error != 0) return error;
        error = Rename(from, to, flags: 0);
        if (error != 0) File.Delete(to);
        return error;
    }

    private static int Rename(string from, string to, uint flags) =>
        GetError(Libc.Rename(Libc.CurrentFolder, from, Libc.CurrentFolder, to, flags));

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

    /// <summary>Returns the system's message for an error number.</summary>
    public static string Describe(int error) => Marshal.GetPInvokeErrorMessage(error);

    /// <summary>Creates an exception for the last failed system call, which was made on the given path.</summary>
    public static IOException CreateLastError(string path) =>
        new($"'{path}': {Marshal.GetLastPInvokeErrorMessage()}");

    /// <summary>realpath(3). Returns null if the path cannot be resolved.</summary>
    public static string? RealPath(string path) => Libc.RealPath(path, IntPtr.Zero);

    /// <summary>flock(2). Returns 0 or errno.</summary>
    public static int Lock(SafeHandle file, int operation) => GetError(Libc.Flock(file, operation));

    /// <summary>mkdir(2). Returns 0 or errno.</summary>
    public static int MakeFolder(string path, UnixFileMode mode) => GetError(Libc.MakeFolder(path, (int)mode));

    /// <summary>access(2). Returns 0 or errno.</summary>
    public static int CheckAccess(string path, int mode) => GetError(Libc.Access(path, mode));

    /// <summary>Changes the owner and group of an open file. Returns 0 or errno.</summary>
    public static int ChangeOwner(SafeHandle file, uint user, uint group) =>
        GetError(Libc.ChangeOwner(file, "", user, group, Libc.EmptyPath));
}
