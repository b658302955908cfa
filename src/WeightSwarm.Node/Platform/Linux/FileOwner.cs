using System.Runtime.InteropServices;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>Who owns files and folders, and who may write to them.</summary>
public static class FileOwner
{
    private const int NoFollow = 0x100, EmptyPath = 0x1000;  // AT_SYMLINK_NOFOLLOW, AT_EMPTY_PATH
    private const uint BasicStats = 0x7FF;
    private const uint SameGroup = uint.MaxValue;

    /// <summary>The number of the user as whom this process runs.</summary>
    public static uint OwnUser => Libc.EffectiveUser();

    /// <summary>The number of the user that a path belongs to; a link is not followed.</summary>
    /// <exception cref="IOException">The system does not say.</exception>
    public static uint Of(string path) =>
        Libc.Statx(Libc.CurrentFolder, path, NoFollow, BasicStats, out var stat) == 0 ? stat.User : throw Failed(path);

    /// <summary>The id of the user who owns an open file.</summary>
    /// <exception cref="IOException">The file system fails.</exception>
    public static uint Of(SafeHandle file) =>
        Libc.Statx(Libc.CurrentFolder, LinuxFiles.PathOf(file), 0, BasicStats, out var stat) == 0
            ? stat.User : throw Failed(LinuxFiles.PathOf(file));

    /// <summary>
    /// Gives a file or a folder of one user to another, and leaves its group. What belongs to anybody else stays as it
    /// is: since the open file is asked, no link and no rename meanwhile makes root give away something else. What
    /// is gone meanwhile is left alone.
    /// </summary>
    /// <exception cref="IOException">The system refuses.</exception>
    public static void Change(string path, uint from, uint to)
    {
        var descriptor = Libc.Open(
            path, OpenFlags.NameOnly | OpenFlags.Here.NoFollow | OpenFlags.CloseOnExec, 0);
        if (descriptor < 0 && Marshal.GetLastPInvokeError() == LinuxFiles.NotFound) return;
        if (descriptor < 0) throw Failed(path);
        try
        {
            if (Libc.Statx(descriptor, "", EmptyPath, BasicStats, out var stat) != 0) throw Failed(path);
            if (stat.User != from || from == to) return;
            if (Libc.ChangeOwner(descriptor, "", to, SameGroup, EmptyPath) != 0) throw Failed(path);
        }
        finally
        {
            _ = Libc.Close(descriptor);
        }
    }

    /// <summary>
    /// Lets the group do what the owner may, where this process is the system service: its group are the people who
    /// command it, and what it writes for them is theirs to read, move and delete.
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
            // File systems without modes, as on most USB disks, refuse; there the mount says who may write.
        }
    }

    private static IOException Failed(string path) =>
        new($"the owner of '{path}': {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
}
