using System.Runtime.InteropServices;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>What became of a link that was asked for.</summary>
public enum LinkOutcome
{
    /// <summary>The file has a second name.</summary>
    Made,
    /// <summary>The name is taken.</summary>
    Exists,
    /// <summary>The name would be on another volume, where a file cannot have a second one.</summary>
    OtherVolume,
    /// <summary>This user may not, or the volume knows no such links.</summary>
    NotPermitted,
    /// <summary>Another reason, which the system's words tell.</summary>
    Failed,
}

/// <summary>A second name for a file. Its bytes are there once, and stay until the last name is deleted.</summary>
public static class HardLink
{
    private const int NotPermitted = 1, FollowLink = 0x400; // EPERM, AT_SYMLINK_FOLLOW
    private const uint Clone = 0x40049409;                  // FICLONE

    /// <summary>Makes one; never replaces anything.</summary>
    /// <param name="file">Absolute, and no symbolic link.</param>
    /// <param name="name">Absolute; its folder exists.</param>
    /// <param name="reason">The system's words; empty where it was made.</param>
    public static LinkOutcome Make(string file, string name, out string reason) =>
        ToOutcome(Libc.Link(file, name), out reason);

    /// <summary>Links an open file, whatever has become of the path that it was opened by.</summary>
    public static LinkOutcome Make(SafeHandle file, string name, out string reason) => ToOutcome(
        Libc.LinkAt(Libc.CurrentFolder, LinuxFiles.PathOf(file), Libc.CurrentFolder, name, FollowLink), out reason);

    /// <summary>
    /// Makes an empty file share another's blocks until either is written (a reflink). Returns false unless both are on
    /// one file system that supports it, such as Btrfs or XFS.
    /// </summary>
    public static bool TryReflink(SafeHandle source, SafeHandle target) => Libc.Ioctl(target, Clone, source) == 0;

    private static LinkOutcome ToOutcome(int result, out string reason)
    {
        var error = result == 0 ? 0 : Marshal.GetLastPInvokeError();
        reason = error == 0 ? "" : LinuxFiles.Describe(error);
        return error switch
        {
            0 => LinkOutcome.Made,
            LinuxFiles.Exists => LinkOutcome.Exists,
            LinuxFiles.OtherVolume => LinkOutcome.OtherVolume,
            NotPermitted or LinuxFiles.NoAccess => LinkOutcome.NotPermitted,
            _ => LinkOutcome.Failed,
        };
    }

    /// <summary>
    /// Makes one, with the folders above it, that <see cref="FileFacts"/> shows as such under both names. False where
    /// the file is no regular one of that size, the name is taken, or the volume cannot do that.
    /// </summary>
    public static bool TryMake(string file, string name, long bytes)
    {
        try
        {
            if (FileFacts.Of(file) is not { Kind: FileKind.File } facts || facts.Bytes != bytes) return false;
            Directory.CreateDirectory(Path.GetDirectoryName(name)!);
            if (Make(file, name, out _) != LinkOutcome.Made) return false;
            if (FileFacts.Of(file) is { Links: > 1 } first && FileFacts.Of(name) is { Links: > 1 } second
                && first.Inode == second.Inode) return true;
            // Some network file systems make links and hide them: a hole in the one file would be in the other, too.
            File.Delete(name);
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
