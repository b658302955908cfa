using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Linux;

/// <summary>
/// C library functions that .NET does not expose, documented in man page sections 2 and 3. Read errno with
/// <see cref="Marshal.GetLastPInvokeError"/>.
/// </summary>
internal static class Libc
{
    /// <summary>AT_FDCWD: resolve relative paths against the working directory.</summary>
    internal const int CurrentFolder = -100;

    internal const int NoFollow = 0x100, EmptyPath = 0x1000; // AT_SYMLINK_NOFOLLOW, AT_EMPTY_PATH
    internal const uint BasicStats = 0x7FF;                  // STATX_BASIC_STATS

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    internal static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, int mode);

    [DllImport("libc", EntryPoint = "mkdir", SetLastError = true)]
    internal static extern int MakeFolder([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int mode);

    [DllImport("libc", EntryPoint = "lseek", SetLastError = true)]
    internal static extern long Seek(SafeHandle file, long offset, int whence);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    internal static extern int Fsync(SafeHandle file);

    [DllImport("libc", EntryPoint = "syncfs", SetLastError = true)]
    internal static extern int SyncFileSystem(SafeHandle file);

    [DllImport("libc", EntryPoint = "flock", SetLastError = true)]
    internal static extern int Flock(SafeHandle file, int operation);

    [DllImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
    internal static extern int SyncFileRange(SafeHandle file, long offset, long bytes, uint flags);

    [DllImport("libc", EntryPoint = "posix_fadvise")]
    internal static extern int Fadvise(SafeHandle file, long offset, long bytes, int advice);

    [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    internal static extern int Fcntl(SafeHandle file, int command, int argument);

    [DllImport("libc", EntryPoint = "access", SetLastError = true)]
    internal static extern int Access([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int mode);

    [DllImport("libc", EntryPoint = "statx", SetLastError = true)]
    internal static extern int Statx(
        int folder, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, uint mask, out StatxResult result);

    [DllImport("libc", EntryPoint = "statx", SetLastError = true)]
    internal static extern int Statx(
        SafeHandle file, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, uint mask,
        out StatxResult result);

    [DllImport("libc", EntryPoint = "statvfs", SetLastError = true)]
    internal static extern int Statvfs([MarshalAs(UnmanagedType.LPUTF8Str)] string path, out StatvfsResult result);

    [DllImport("libc", EntryPoint = "fchownat", SetLastError = true)]
    internal static extern int ChangeOwner(
        SafeHandle file, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, uint user, uint group, int flags);

    [DllImport("libc", EntryPoint = "geteuid")]
    internal static extern uint EffectiveUser();

    [DllImport("libc", EntryPoint = "getegid")]
    internal static extern uint EffectiveGroup();

    [DllImport("libc", EntryPoint = "setfsuid")]
    internal static extern uint SetFileSystemUser(uint user);

    [DllImport("libc", EntryPoint = "setfsgid")]
    internal static extern uint SetFileSystemGroup(uint group);

    [DllImport("libc", EntryPoint = "getgroups")]
    internal static extern int GetGroups(int count, [Out] uint[] groups);

    [DllImport("libc", EntryPoint = "getpwuid")]
    internal static extern IntPtr GetAccount(uint user);

    [DllImport("libc", EntryPoint = "getpwnam")]
    internal static extern IntPtr GetAccount([MarshalAs(UnmanagedType.LPUTF8Str)] string name);

    [DllImport("libc", EntryPoint = "setresuid", SetLastError = true)]
    internal static extern int SetUsers(uint real, uint effective, uint saved);

    [DllImport("libc", EntryPoint = "setresgid", SetLastError = true)]
    internal static extern int SetPrimaryGroups(uint real, uint effective, uint saved);

    [DllImport("libc", EntryPoint = "setgroups", SetLastError = true)]
    internal static extern int SetGroups(nint count, uint[] groups);

    [DllImport("libc", EntryPoint = "getgrgid")]
    internal static extern IntPtr GetGroup(uint id);

    [DllImport("libc", EntryPoint = "getgrouplist")]
    internal static extern int GetGroupList(IntPtr name, uint group, [Out] uint[] groups, ref int count);

    [DllImport("libc", EntryPoint = "getxattr")]
    internal static extern nint GetAttribute(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string path, [MarshalAs(UnmanagedType.LPUTF8Str)] string name,
        [Out] byte[] value, nint size);

    [DllImport("libc", EntryPoint = "setxattr", SetLastError = true)]
    internal static extern int SetAttribute(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string path, [MarshalAs(UnmanagedType.LPUTF8Str)] string name,
        byte[] value, nint size, int flags);

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    internal static extern int Ioctl(SafeHandle file, nuint request, SafeHandle other);

    [DllImport("libc", EntryPoint = "linkat", SetLastError = true)]
    internal static extern int LinkAt(
        int fromFolder, [MarshalAs(UnmanagedType.LPUTF8Str)] string from, int toFolder,
        [MarshalAs(UnmanagedType.LPUTF8Str)] string to, int flags);

    [DllImport("libc", EntryPoint = "link", SetLastError = true)]
    internal static extern int Link(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string from, [MarshalAs(UnmanagedType.LPUTF8Str)] string to);

    [DllImport("libc", EntryPoint = "renameat2", SetLastError = true)]
    internal static extern int Rename(
        int fromFolder, [MarshalAs(UnmanagedType.LPUTF8Str)] string from, int toFolder,
        [MarshalAs(UnmanagedType.LPUTF8Str)] string to, uint flags);

    // The marshaller frees the returned string.
    [DllImport("libc", EntryPoint = "realpath", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.LPUTF8Str)]
    internal static extern string? RealPath([MarshalAs(UnmanagedType.LPUTF8Str)] string path, IntPtr resolved);

    [DllImport("libc", EntryPoint = "syscall")]
    internal static extern long Syscall(long number, long first, long second, long third);

    [DllImport("libc", EntryPoint = "syscall")]
    internal static extern long Syscall(long number, long count, uint[] values);

    [DllImport("libc", EntryPoint = "isatty")]
    internal static extern int IsTerminal(int descriptor);

    [DllImport("libc", EntryPoint = "getrlimit")]
    internal static extern int GetLimit(int resource, out ResourceLimit limit);

    [DllImport("libc", EntryPoint = "setrlimit")]
    internal static extern int SetLimit(int resource, in ResourceLimit limit);
}

/// <summary>struct rlimit as laid out on 64-bit systems.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct ResourceLimit(ulong Soft, ulong Hard);

/// <summary>struct statx of linux/stat.h: the same on every architecture.</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
public struct StatxResult
{
    [FieldOffset(0)] internal uint Mask;
    [FieldOffset(16)] internal uint Links;

    /// <summary>The owner's user id.</summary>
    [FieldOffset(20)] public uint User;

    /// <summary>The group id.</summary>
    [FieldOffset(24)] public uint Group;

    /// <summary>The file type and permission bits.</summary>
    [FieldOffset(28)] public ushort Mode;
    [FieldOffset(32)] internal ulong Inode;
    [FieldOffset(40)] internal ulong Size;
    [FieldOffset(48)] internal ulong Blocks;
    [FieldOffset(96)] internal long ChangedSeconds;
    [FieldOffset(104)] internal uint ChangedNanoseconds;
    [FieldOffset(112)] internal long ModifiedSeconds;
    [FieldOffset(120)] internal uint ModifiedNanoseconds;
    [FieldOffset(136)] internal uint DeviceMajor;
    [FieldOffset(140)] internal uint DeviceMinor;
    [FieldOffset(144)] private readonly ulong _mount;

    /// <summary>STATX_MNT_ID: the mask bit that requests <see cref="Mount"/>.</summary>
    internal const uint WithMount = 0x1000;

    /// <summary>The mount id in /proc/self/mountinfo; null before Linux 5.8.</summary>
    internal readonly ulong? Mount => (Mask & WithMount) != 0 ? _mount : null;

    internal readonly ulong Device => (ulong)DeviceMajor << 32 | DeviceMinor;

    internal readonly long ModifiedNs => ModifiedSeconds * 1_000_000_000 + ModifiedNanoseconds;

    /// <summary>The file type. The mask is S_IFMT from inode(7).</summary>
    internal readonly FileKind Kind => (Mode & 0xF000) switch
    {
        0x8000 => FileKind.File,
        0x4000 => FileKind.Folder,
        0xA000 => FileKind.Link,
        0xC000 => FileKind.Socket,
        _ => FileKind.Other,
    };

    internal readonly FileChangeStamp ToStamp() =>
        new((long)Size, ModifiedNs, ChangedSeconds * 1_000_000_000 + ChangedNanoseconds, Inode, Device, Kind);
}

/// <summary>struct statvfs as laid out on 64-bit systems.</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
internal struct StatvfsResult
{
    /// <summary>f_frsize, the unit of the block counts. f_bsize is only the preferred I/O size.</summary>
    [FieldOffset(8)] internal ulong FragmentBytes;
    [FieldOffset(16)] internal ulong Blocks;
    [FieldOffset(24)] internal ulong FreeBlocks;
    [FieldOffset(32)] internal ulong AvailableBlocks;
    [FieldOffset(40)] internal ulong Inodes;
    [FieldOffset(48)] internal ulong FreeInodes;
}
