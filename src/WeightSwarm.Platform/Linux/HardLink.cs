using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Linux;

/// <summary>The result of creating a hard link.</summary>
public enum HardLinkResult
{
    /// <summary>The link was created.</summary>
    Created,
    /// <summary>The link path already exists.</summary>
    Exists,
    /// <summary>The link would be on a different volume from the file.</summary>
    OtherVolume,
    /// <summary>The user lacks permission, or the volume does not support hard links.</summary>
    NotPermitted,
    /// <summary>Another error, described by the system's error message.</summary>
    Failed,
}

/// <summary>Creates hard links. Linked files share their data, which remains until the last link is deleted.</summary>
public static class HardLink
{
    private const int FollowLink = 0x400;  // AT_SYMLINK_FOLLOW
    private const uint Clone = 0x40049409; // FICLONE

    /// <summary>Creates a hard link. Never replaces an existing entry.</summary>
    /// <param name="file">Absolute path; must not be a symbolic link.</param>
    /// <param name="linkPath">Absolute path of the link; its folder must exist.</param>
    /// <param name="reason">The system's error message; empty on success.</param>
    public static HardLinkResult Create(string file, string linkPath, out string reason) =>
        ToOutcome(Libc.Link(file, linkPath), out reason);

    /// <summary>Links an open file, even if its original path has since changed.</summary>
    public static HardLinkResult Create(SafeHandle file, string linkPath, out string reason) => ToOutcome(
        Libc.LinkAt(Libc.CurrentFolder, LinuxFileSyscalls.GetProcPath(file), Libc.CurrentFolder, linkPath, FollowLink),
        out reason);

    /// <summary>
    /// Makes an empty file share another's blocks until either is written (a reflink). Returns false unless both are on
    /// one file system that supports it, such as Btrfs or XFS.
    /// </summary>
    public static bool TryReflink(SafeHandle source, SafeHandle target) => Libc.Ioctl(target, Clone, source) == 0;

    private static HardLinkResult ToOutcome(int result, out string reason)
    {
        var error = LinuxFileSyscalls.GetError(result);
        reason = error == 0 ? "" : LinuxFileSyscalls.Describe(error);
        return error switch
        {
            0 => HardLinkResult.Created,
            LinuxFileSyscalls.Exists => HardLinkResult.Exists,
            LinuxFileSyscalls.OtherVolume => HardLinkResult.OtherVolume,
            LinuxFileSyscalls.NotPermitted or LinuxFileSyscalls.NoAccess => HardLinkResult.NotPermitted,
            _ => HardLinkResult.Failed,
        };
    }

    /// <summary>
    /// Creates a hard link and its parent folders, then checks through <see cref="FileMetadata"/> that both paths are
    /// links to one file. Returns false if the source is not a regular file of the given size, the link path exists, or
    /// the volume does not support hard links.
    /// </summary>
    public static bool TryCreate(string file, string linkPath, long bytes)
    {
        try
        {
            if (FileMetadata.Read(file) is not { Kind: FileKind.File } stat || stat.Bytes != bytes) return false;
            Directory.CreateDirectory(Path.GetDirectoryName(linkPath)!);
            if (Create(file, linkPath, out _) != HardLinkResult.Created) return false;
            if (FileMetadata.Read(file) is { Links: > 1 } first && FileMetadata.Read(linkPath) is { Links: > 1 } second
                && first.Inode == second.Inode) return true;
            // Some network file systems hide hard links. Punching a hole in one file would then damage the other.
            File.Delete(linkPath);
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
