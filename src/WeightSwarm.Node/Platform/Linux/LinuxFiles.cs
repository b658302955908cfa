using System.Runtime.InteropServices;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>
/// The few file calls of Linux that the framework does not offer. See statx(2), renameat2(2), fsync(2),
/// posix_fadvise(2), fcntl(2).
/// </summary>
internal static class LinuxFiles
{
    public const int NotFound = 2, NoAccess = 13, Exists = 17, OtherVolume = 18, NotAFolder = 20, Invalid = 22;

    private const int NotPermitted = 1, NotImplemented = 38, NotSupported = 95; // EPERM, ENOSYS, EOPNOTSUPP
    private const int CreateNew = 0x1 | 0x40 | 0x80;                            // O_WRONLY | O_CREAT | O_EXCL
    private const int OwnersAlone = 0b110_000_000;

    private const int NoFollow = 0x100, EmptyPath = 0x1000;
    private const uint BasicStats = 0x7FF;
    private const uint NoReplace = 1;
    private const int Sequential = 2, WillNeed = 3, DontNeed = 4;
    private const int ReadAheadStep = 128 << 10;
    private const int SetSignal = 10, SetLease = 1024, ReadLease = 0, NoLease = 2, Urgent = 23, TryAgain = 11;

    /// <summary>What statx(2) says of a path; null and the error number where it says no.</summary>
    public static FileStamp? Stat(string path, bool followLinks, out int error)
    {
        var failed = Libc.Statx(Libc.CurrentFolder, path, followLinks ? 0 : NoFollow, BasicStats, out var stat) != 0;
        error = failed ? Marshal.GetLastPInvokeError() : 0;
        return failed ? null : Stamp(stat);
    }

    /// <summary>What statx(2) says of an open file.</summary>
    /// <exception cref="IOException">It says no.</exception>
    public static FileStamp Stat(SafeHandle file)
    {
        var held = false;
        file.DangerousAddRef(ref held);
        try
        {
            var fd = (int)file.DangerousGetHandle();
            if (Libc.Statx(fd, "", EmptyPath, BasicStats, out var stat) != 0)
                throw new IOException($"statx: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
            return Stamp(stat);
        }
        finally
        {
            if (held) file.DangerousRelease();
        }
    }

    /// <summary>A path that leads to an open file or folder for as long as it stays open.</summary>
    public static string PathOf(SafeHandle file) => $"/proc/self/fd/{file.DangerousGetHandle()}";

    /// <summary>Renames a file without ever replacing another; 0 or the error number.</summary>
    public static int RenameNoReplace(string from, string to)
    {
        var error = Rename(from, to, NoReplace);
        // Some file systems of user space and of networks cannot refuse to replace.
        if (error is not (Invalid or NotImplemented)) return error;
        error = Link(from, to);
        if (error == 0) File.Delete(from);
        return error is NotPermitted or NotImplemented or NotSupported ? RenameOntoOwn(from, to) : error;
    }

    /// <summary>For file systems without links: an empty file takes the name if it is free, and is replaced.</summary>
    private static int RenameOntoOwn(string from, string to)
    {
        var descriptor = Libc.Open(to, CreateNew | OpenFlags.CloseOnExec, OwnersAlone);
        if (descriptor < 0) return Marshal.GetLastPInvokeError();
        _ = Libc.Close(descriptor);
        var error = Rename(from, to, flags: 0);
        if (error != 0) File.Delete(to);
        return error;
    }

    private static int Rename(string from, string to, uint flags) =>
        Libc.Rename(Libc.CurrentFolder, from, Libc.CurrentFolder, to, flags) == 0 ? 0 : Marshal.GetLastPInvokeError();

    /// <summary>A second name for a file, never replacing; 0 or the error number.</summary>
    private static int Link(string from, string to) =>
        Libc.Link(from, to) == 0 ? 0 : Marshal.GetLastPInvokeError();

    /// <summary>fsync of a file; 0 or the error number. A file system that cannot do it reports no error.</summary>
    public static int Flush(SafeHandle file)
    {
        var error = Libc.Fsync((int)file.DangerousGetHandle()) == 0 ? 0 : Marshal.GetLastPInvokeError();
        return error is Invalid or NotSupported ? 0 : error;
    }

    /// <summary>
    /// fsync of a folder; 0 or the error number. Some file systems of user space and of networks cannot do that, and
    /// have nothing more to give: no error.
    /// </summary>
    public static int FlushFolder(string path)
    {
        var fd = Libc.Open(path, OpenFlags.Here.Folder | OpenFlags.CloseOnExec, 0);
        if (fd < 0) return Marshal.GetLastPInvokeError();
        var error = Libc.Fsync(fd) == 0 ? 0 : Marshal.GetLastPInvokeError();
        _ = Libc.Close(fd);
        return error == Invalid ? 0 : error;
    }

    /// <summary>Says that a file is read from beginning to end, so that the system reads further ahead.</summary>
    public static void ReadInOrder(SafeHandle file) => _ = Libc.Fadvise(file, 0, 0, Sequential);

    /// <summary>Asks the system to read a range soon. Only advice: a refusal changes nothing.</summary>
    public static void ReadAhead(SafeHandle file, long offset, long bytes)
    {
        // Of one call the system reads no more than a disk's read-ahead, which is 128 KiB on most.
        for (var at = 0L; at < bytes; at += ReadAheadStep)
            _ = Libc.Fadvise(file, offset + at, Math.Min(ReadAheadStep, bytes - at), WillNeed);
    }

    /// <summary>Asks the system to forget what it has in memory of a range. Only advice, too.</summary>
    public static void DropCached(SafeHandle file, long offset, long bytes) =>
        _ = Libc.Fadvise(file, offset, bytes, DontNeed);

    /// <summary>
    /// Whether any program has the file open for writing; null where the system does not say, as for files of other
    /// users and on network volumes.
    /// </summary>
    /// <param name="file">Open for reading alone.</param>
    public static bool? HasWriter(SafeHandle file)
    {
        // A lease for reading is refused while there is a writer. One who comes in the moment that it lasts breaks it
        // by a signal, which must not be the usual one: SIGIO ends the process, and SIGURG does nothing.
        _ = Libc.Fcntl(file, SetSignal, Urgent);
        if (Libc.Fcntl(file, SetLease, ReadLease) != 0)
            return Marshal.GetLastPInvokeError() == TryAgain ? true : null;
        _ = Libc.Fcntl(file, SetLease, NoLease);
        return false;
    }

    /// <summary>The system's words for an error number.</summary>
    public static string Describe(int error) => Marshal.GetPInvokeErrorMessage(error);

    private static FileStamp Stamp(in StatxResult s) => new(
        (long)s.Size, Nanoseconds(s.ModifiedSeconds, s.ModifiedNanoseconds),
        Nanoseconds(s.ChangedSeconds, s.ChangedNanoseconds), s.Inode, ((ulong)s.DeviceMajor << 32) | s.DeviceMinor,
        KindOf(s.Mode));

    private static long Nanoseconds(long seconds, uint nanoseconds) => seconds * 1_000_000_000 + nanoseconds;

    /// <summary>What the mode of a path says it is; the mask is S_IFMT of inode(7).</summary>
    internal static FileKind KindOf(ushort mode) => (mode & 0xF000) switch
    {
        0x8000 => FileKind.File,
        0x4000 => FileKind.Folder,
        0xA000 => FileKind.Link,
        0xC000 => FileKind.Socket,
        _ => FileKind.Other,
    };
}
