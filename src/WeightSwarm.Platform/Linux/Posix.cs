using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Linux;

/// <summary>Linux calls that .NET does not expose. All paths are absolute.</summary>
public static class Posix
{
    private const int CanWrite = 2;                  // W_OK
    private const int PunchKeepSize = 3;             // FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE
    private const int ReadOnlyVolume = 30;           // EROFS

    /// <summary>Reads the beginning of a file without taking .NET's advisory lock on it.</summary>
    public static byte[] ReadUnlocked(string path, int maxBytes)
    {
        using var handle = LinuxFileSyscalls.Open(path, flags: 0, out _) ?? throw CreateException("open", path);
        var bytes = new byte[maxBytes];
        return bytes[..RandomAccess.Read(handle, bytes, 0)];
    }

    /// <summary>Calls statx(2) without following links. Returns null if the path does not exist.</summary>
    public static StatxResult? Statx(string path)
    {
        const uint Mask = Libc.BasicStats | StatxResult.WithMount;
        if (Libc.Statx(Libc.CurrentFolder, path, Libc.NoFollow, Mask, out var result) == 0) return result;
        return Marshal.GetLastPInvokeError() is LinuxFileSyscalls.NotFound or LinuxFileSyscalls.NotAFolder
            ? null : throw CreateException("statx", path);
    }

    /// <summary>Returns the size of a path's volume and the space available to this process, in bytes.</summary>
    public static (long Total, long Free) GetSpace(string path)
    {
        if (Libc.Statvfs(path, out var space) != 0) throw CreateException("statvfs", path);
        return (ToBytes(space.Blocks), ToBytes(space.AvailableBlocks));

        long ToBytes(ulong blocks) => (long)UInt128.Min((UInt128)blocks * space.FragmentBytes, long.MaxValue);
    }

    /// <summary>
    /// Returns the free bytes and inodes that this user may take, which for root include the reserved blocks. A number
    /// that the volume does not report is <see cref="long.MaxValue"/>.
    /// </summary>
    public static (long Bytes, long Inodes) GetUsableSpace(string path)
    {
        if (Libc.Statvfs(path, out var space) != 0 || space.Blocks == 0) return (long.MaxValue, long.MaxValue);
        // ext4 counts up to this many blocks as free that not even root may take.
        const ulong kernelBlocks = 4096;
        var blocks = space.AvailableBlocks;
        if (FileOwner.CurrentUserId == 0 && space.FreeBlocks > blocks + kernelBlocks)
            blocks = space.FreeBlocks - kernelBlocks;
        var inodes = space.Inodes == 0 ? long.MaxValue : long.CreateSaturating(space.FreeInodes);
        return (long.CreateSaturating((UInt128)blocks * space.FragmentBytes), inodes);
    }

    /// <summary>Whether standard input, output or error is still a terminal.</summary>
    public static bool HasTerminal() => Enumerable.Range(0, 3).Any(descriptor => Libc.IsTerminal(descriptor) == 1);

    /// <summary>Creates a folder without creating its parents.</summary>
    /// <exception cref="IOException">The folder exists, its parent does not, or the disk failed.</exception>
    internal static void CreateFolder(string path)
    {
        const int Mode0777 = 0b111_111_111;
        if (Libc.MakeFolder(path, Mode0777) == 0) return;
        var error = Marshal.GetLastPInvokeError();
        throw new IOException($"'{path}' cannot be created: {LinuxFileSyscalls.Describe(error)}", error);
    }

    /// <summary>Returns the system's error message if the folder is not writable, otherwise null.</summary>
    public static string? GetWriteError(string path) =>
        Libc.Access(path, CanWrite) == 0 ? null : Marshal.GetLastPInvokeErrorMessage();

    /// <summary>Whether the folder is on a volume that is mounted read-only for this process.</summary>
    public static bool IsReadOnly(string path) =>
        Libc.Access(path, CanWrite) != 0 && Marshal.GetLastPInvokeError() == ReadOnlyVolume;

    /// <summary>
    /// Deallocates a range of a file with fallocate(2). The range then reads as zeros, and the file size is unchanged.
    /// Returns false if the volume does not support this.
    /// </summary>
    /// <exception cref="IOException">The file cannot be written, or the disk is faulty.</exception>
    public static bool PunchHole(string path, long offset, long bytes)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        if (Fallocate(file, PunchKeepSize, offset, bytes) == 0) return true;
        return Marshal.GetLastPInvokeError() == LinuxFileSyscalls.NotSupported
            ? false : throw CreateException("fallocate", path);
    }

    /// <summary>Resolves all symbolic links in a path, which must exist.</summary>
    public static string RealPath(string path) =>
        Libc.RealPath(path, IntPtr.Zero) ?? throw CreateException("realpath", path);

    private static IOException CreateException(string call, string path)
    {
        var error = Marshal.GetLastPInvokeError();
        return new IOException($"{call} {path}: {LinuxFileSyscalls.Describe(error)}", error);
    }

    // Private, so that the ban on PunchHole cannot be bypassed.
    [DllImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    private static extern int Fallocate(SafeHandle file, int mode, long offset, long bytes);
}
