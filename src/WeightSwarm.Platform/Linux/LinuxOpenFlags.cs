using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Linux;

/// <summary>Flags for open(2) whose values differ between ARM and x86.</summary>
/// <param name="Direct">O_DIRECT: bypass the page cache.</param>
/// <param name="Folder">O_DIRECTORY: fail unless the path is a folder.</param>
/// <param name="NoFollow">O_NOFOLLOW: fail if the path is a symbolic link.</param>
public sealed record LinuxOpenFlags(int Direct, int Folder, int NoFollow)
{
    /// <summary>O_CLOEXEC, O_NONBLOCK and O_PATH, which have the same values on ARM and x86.</summary>
    public const int CloseOnExec = 0x80000, NonBlocking = 0x800, PathOnly = 0x200000;

    /// <summary>The flags of this process's architecture.</summary>
    public static LinuxOpenFlags Current { get; } = ForArchitecture(RuntimeInformation.ProcessArchitecture);

    internal static LinuxOpenFlags ForArchitecture(Architecture architecture) =>
        architecture is Architecture.Arm64 or Architecture.Arm
        ? new LinuxOpenFlags(Direct: 0x10000, Folder: 0x4000, NoFollow: 0x8000)
        : new LinuxOpenFlags(Direct: 0x4000, Folder: 0x10000, NoFollow: 0x20000);
}
