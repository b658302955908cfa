using System.Runtime.InteropServices;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>
/// Flags of open(2). Some of them have other numbers on ARM, where those of a PC mean something else.
/// </summary>
/// <param name="Direct">Past the system's cache: O_DIRECT.</param>
/// <param name="Folder">Fails for what is no folder: O_DIRECTORY.</param>
/// <param name="NoFollow">Fails for a symbolic link: O_NOFOLLOW.</param>
internal sealed record OpenFlags(int Direct, int Folder, int NoFollow)
{
    /// <summary>O_CLOEXEC, O_NONBLOCK and O_PATH, which are the same everywhere.</summary>
    public const int CloseOnExec = 0x80000, NonBlocking = 0x800, NameOnly = 0x200000;

    /// <summary>Those of this machine.</summary>
    public static OpenFlags Here { get; } = On(RuntimeInformation.ProcessArchitecture);

    /// <summary>Those of a kind of processor.</summary>
    public static OpenFlags On(Architecture processor) => processor is Architecture.Arm64 or Architecture.Arm
        ? new OpenFlags(Direct: 0x10000, Folder: 0x4000, NoFollow: 0x8000)
        : new OpenFlags(Direct: 0x4000, Folder: 0x10000, NoFollow: 0x20000);
}
