using System.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Platform.Linux;

/// <summary>Starts programs without passing them the daemon's sockets and files.</summary>
public static class ChildProcess
{
    private const int FirstDescriptor = 3;
    private const int CloseRange = 436, RangeCloseOnExec = 4; // SYS_close_range, CLOSE_RANGE_CLOEXEC
    private const int SetFlags = 2, CloseOnExec = 1;          // F_SETFD, FD_CLOEXEC

    /// <summary>
    /// Marks every open descriptor close-on-exec, which libtorrent does not do, and starts a program. A descriptor that
    /// libtorrent opens between these two steps is still inherited.
    /// </summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The program cannot be started.</exception>
    public static Process Start(ProcessStartInfo start)
    {
        // The system call needs Linux 5.11.
        if (Libc.Syscall(CloseRange, FirstDescriptor, uint.MaxValue, RangeCloseOnExec) != 0)
            foreach (var path in Directory.GetFileSystemEntries("/proc/self/fd"))
            {
                var number = int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture);
                using var file = new SafeFileHandle(number, ownsHandle: false);
                if (number >= FirstDescriptor) _ = Libc.Fcntl(file, SetFlags, CloseOnExec);
            }
        return Process.Start(start)!;
    }
}
