using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Linux;

/// <summary>Reads and changes the ownership and permissions of files and folders.</summary>
public static class FileOwner
{
    /// <summary>The group id with which chown(2) leaves the group unchanged.</summary>
    public const uint SameGroup = uint.MaxValue;

    /// <summary>The effective user id of this process.</summary>
    public static uint CurrentUserId => Libc.EffectiveUser();

    /// <summary>The effective group id of this process.</summary>
    public static uint CurrentGroupId => Libc.EffectiveGroup();

    /// <summary>Returns the id of the user who owns a path. Symbolic links are not followed.</summary>
    public static uint GetUserId(string path) =>
        Libc.Statx(Libc.CurrentFolder, path, Libc.NoFollow, Libc.BasicStats, out var stat) == 0
            ? stat.User : throw CreateException(path);

    /// <summary>Returns the id of the user who owns an open file.</summary>
    public static uint GetUserId(SafeHandle file) =>
        Libc.Statx(Libc.CurrentFolder, LinuxFileSyscalls.GetProcPath(file), 0, Libc.BasicStats, out var stat) == 0
            ? stat.User : throw CreateException(LinuxFileSyscalls.GetProcPath(file));

    /// <summary>
    /// Transfers a file or folder from one user to another and keeps its group. Entries that belong to anyone else, or
    /// no longer exist, are skipped. The owner is checked on the open descriptor, so a concurrent link or rename cannot
    /// trick root into giving away a different file.
    /// </summary>
    /// <exception cref="IOException">The owner cannot be read or changed.</exception>
    public static void Change(string path, uint from, uint to)
    {
        var flags = LinuxOpenFlags.PathOnly | LinuxOpenFlags.Current.NoFollow;
        using var file = LinuxFileSyscalls.Open(path, flags, out var error);
        if (error == LinuxFileSyscalls.NotFound) return;
        if (file is null) throw CreateException(path);
        if (Libc.Statx(file, "", Libc.EmptyPath, Libc.BasicStats, out var stat) != 0) throw CreateException(path);
        if (stat.User != from || from == to) return;
        if (Libc.ChangeOwner(file, "", to, SameGroup, Libc.EmptyPath) != 0) throw CreateException(path);
    }

    /// <summary>
    /// Copies a file's owner permissions to its group, if this process is the system service. Members of the service's
    /// group administer the node, and must be able to read, move and delete files such as restored models.
    /// </summary>
    public static void ShareWithGroup(string path)
    {
        if (!ServiceSandbox.IsService) return;
        try
        {
            var mode = File.GetUnixFileMode(path);
            File.SetUnixFileMode(path, mode | (UnixFileMode)(((int)mode & 0b111_000_000) >> 3));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // File systems without modes, as on most USB disks, reject this. Their mount options control access.
        }
    }

    /// <summary>Returns the user as whom to create files at an existing path: its owner if this is root.</summary>
    public static UnixUser FindWriter(string path) =>
        CurrentUserId == 0 && Posix.Statx(Posix.RealPath(path)) is { } stat
            ? new UnixUser(stat.User, [stat.Group]) : UnixUser.Find(CurrentUserId);

    private static IOException CreateException(string path) => new(
        $"cannot read or change the owner of '{path}': {Marshal.GetLastPInvokeErrorMessage()}");
}
