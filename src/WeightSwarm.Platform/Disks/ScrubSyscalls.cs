using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Platform.Disks;

/// <summary>Linux system calls for low-priority reads. See open(2) and ioprio_set(2).</summary>
public static class ScrubSyscalls
{
    /// <summary>I/O priorities, in the encoding of ioprio_set(2).</summary>
    public const int IdleClass = 3 << 13, LowestBestEffort = 2 << 13 | 7;

    private const int WhoThread = 1; // IOPRIO_WHO_PROCESS, which takes a thread id

    private static bool IsArm => RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    private static int IoprioSetNumber => IsArm ? 30 : 251;

    private static int IoprioGetNumber => IsArm ? 31 : 252;

    /// <summary>Opens a file for reading. Returns null on failure, with errno in <paramref name="error"/>.</summary>
    public static SafeFileHandle? Open(string path, bool followLinks, bool bypassCache, out int error)
    {
        var flags = LinuxOpenFlags.NonBlocking
            | (bypassCache ? LinuxOpenFlags.Current.Direct : 0)
            | (followLinks ? 0 : LinuxOpenFlags.Current.NoFollow);
        return DiskFiles.TryOpen(path, flags, out error);
    }

    /// <summary>Returns a thread's I/O priority, or -1 on failure. Thread 0 is the calling thread.</summary>
    public static int GetIoPriority(int thread = 0) => (int)Libc.Syscall(IoprioGetNumber, WhoThread, thread, 0);

    /// <summary>Sets the calling thread's I/O priority. Failure is ignored.</summary>
    public static void SetIoPriority(int priority) => _ = Libc.Syscall(IoprioSetNumber, WhoThread, 0, priority);
}
