using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>Linux system calls for low-priority reads. See open(2), ioprio_set(2) and setpriority(2).</summary>
internal static class ScrubSyscalls
{
    private const int ThisThread = 1;   // IOPRIO_WHO_PROCESS, which with id 0 is the calling thread
    private const int IdleClass = 3 << 13, LowestBestEffort = 2 << 13 | 7;
    private const int Process = 0;      // PRIO_PROCESS, likewise
    private const int MaxNiceness = 19;

    private static bool IsArm => RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    private static int IoprioSetNumber => IsArm ? 30 : 251;

    /// <summary>Opens a file for reading. Returns null on failure, with errno in <paramref name="error"/>.</summary>
    public static SafeFileHandle? Open(string path, bool followLinks, bool bypassCache, out int error)
    {
        var flags = LinuxOpenFlags.CloseOnExec | LinuxOpenFlags.NonBlocking
            | (bypassCache ? LinuxOpenFlags.Current.Direct : 0)
            | (followLinks ? 0 : LinuxOpenFlags.Current.NoFollow);
        var descriptor = Libc.Open(path, flags, 0);
        error = descriptor < 0 ? Marshal.GetLastPInvokeError() : 0;
        return descriptor < 0 ? null : new SafeFileHandle(descriptor, ownsHandle: true);
    }

    /// <summary>
    /// Lowers the calling thread's I/O priority to the idle class (which also lowers its CPU priority) or to the lowest
    /// best-effort level. Failure is ignored.
    /// </summary>
    public static void LowerPriority(bool idle)
    {
        _ = Libc.Syscall(IoprioSetNumber, ThisThread, 0, idle ? IdleClass : LowestBestEffort);
        if (idle) _ = Libc.SetPriority(Process, 0, MaxNiceness);
    }
}
