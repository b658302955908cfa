using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Platform.Linux;

/// <summary>Keeps files from users other than their owner and group, which administers the node.</summary>
public static class SecretFiles
{
    private const UnixFileMode OtherReadWrite = UnixFileMode.OtherRead | UnixFileMode.OtherWrite;
    private const UnixFileMode GroupRights = (UnixFileMode)0b000_111_000, OtherRights = (UnixFileMode)0b000_000_111;

    /// <summary>Whether the daemon's group administers it. A container's PGID often has all users of a NAS.</summary>
    public static bool TrustsGroup { get; } =
        !ContainerEnvironment.IsCurrent || string.IsNullOrEmpty(Environment.GetEnvironmentVariable("PGID"));

    /// <summary>Creates an empty file with mode 0640, unless it exists. Errors are left to whoever opens it.</summary>
    public static void Create(string path)
    {
        const int CreateNew = 0xC0, Mode0640 = 0b110_100_000; // O_CREAT | O_EXCL
        if (Libc.Open(path, CreateNew, Mode0640) is var file and >= 0) new SafeFileHandle(file, true).Dispose();
    }

    /// <summary>Removes other users' access to a path that this user owns, if possible. Skips links.</summary>
    public static void Close(string path, bool ownerOnly = false)
    {
        if (Posix.Statx(path) is not { Kind: not FileKind.Link } stat || stat.User != FileOwner.CurrentUserId) return;
        var mode = (UnixFileMode)(stat.Mode & 0xFFF);
        // A sticky folder, such as /tmp, is shared on purpose.
        if (mode.HasFlag(UnixFileMode.StickyBit)) return;
        // In another group's folder, this process's group reaches the control socket with the rights of other users.
        var removed = OtherReadWrite | (stat.Group == Libc.EffectiveGroup() ? UnixFileMode.OtherExecute : 0);
        if (ownerOnly || !TrustsGroup) removed = GroupRights | OtherRights;
        if ((mode & removed) != 0) TrySetMode(path, mode & ~removed);
    }

    /// <summary>Sets a mode, unless the volume is read-only, has no modes or forbids chmod.</summary>
    public static void TrySetMode(string path, UnixFileMode mode)
    {
        try
        {
            File.SetUnixFileMode(path, mode);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // `doctor` reports what stays readable.
        }
    }

    /// <summary>Whether a path exists, and its mode lets anyone but its owner read or write it.</summary>
    public static bool IsShared(string path) =>
        IsOpen(path, OtherReadWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite);

    /// <summary>Whether a path exists and its mode gives every user a right. Follows links.</summary>
    public static bool IsOpen(string path, UnixFileMode right = UnixFileMode.OtherRead) =>
        Libc.Statx(Libc.CurrentFolder, path, 0, Libc.BasicStats, out var stat) == 0 && (stat.Mode & (int)right) != 0;
}
