using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Linux;

/// <summary>Checks this process's permissions on absolute paths, and suggests the command that grants them.</summary>
public static class FileAccessCheck
{
    /// <summary>Lower-case advice to append to an error about running out of file descriptors.</summary>
    public static string OpenFileLimitRemedy =>
        "this is retried automatically; if it recurs, raise the daemon's limit on open files " +
        (ContainerEnvironment.IsCurrent
            ? "(the container's --ulimit nofile)" : "(LimitNOFILE in systemd, ulimit -n in a shell)");

    private const int Read = 4, Write = 2, Search = 1; // R_OK, W_OK, X_OK
    // Keeps a suggested command readable. The remaining files are named once these have been fixed.
    private const int MaxFiles = 50;

    /// <summary>Whether reading a path fails for lack of permission, and not because it is missing.</summary>
    public static bool IsReadDenied(string path) => IsDenied(path, Read);

    /// <summary>Whether writing a path, or creating it in its nearest existing parent, is not permitted.</summary>
    public static bool IsWriteDenied(string path) => IsDenied(SymlinkPathResolver.FindNearestExisting(path), Write);

    /// <summary>Returns the folder, or a path in it, that this process may not write; null if there is none.</summary>
    public static string? FindUnwritable(string folder) => IsWriteDenied(folder) ? folder
        : !Directory.Exists(folder) ? null
        : Directory.EnumerateFileSystemEntries(folder, "*", new EnumerationOptions { RecurseSubdirectories = true })
            .FirstOrDefault(IsWriteDenied);

    /// <summary>
    /// Suggests a command, in backticks, that gives this process access to <paramref name="path"/>. It changes all of
    /// <paramref name="folder"/>, which must be one that the daemon is meant to own.
    /// </summary>
    public static string SuggestFix(string folder, string path)
    {
        if (FindDeniedParent(folder) is { } parent) return SuggestEntering(parent);
        if (ContainerEnvironment.IsCurrent && HasOwnerPermissions(path))
            return ContainerEnvironment.SuggestChown(folder, isRecursive: true);
        // Files with other hard links may be exports, which are read-only on purpose.
        var (quoted, sudo) = (ShellQuoting.Quote(folder), ContainerEnvironment.Sudo);
        var chmod = $"{sudo}chmod -R u+rX {quoted} && " +
            $"{sudo}find {quoted} '(' -type d -o -type f -links 1 ')' -exec chmod u+w {{}} +";
        if (ContainerEnvironment.IsCurrent)
            return $"restore the daemon's access with `{chmod}` in the container. If that is not permitted: " +
                ContainerEnvironment.SuggestChown(folder, isRecursive: true);
        // A user without an entry in the password database has no name.
        var user = Environment.UserName.Length > 0 ? $"{Environment.UserName}:" : $"{FileOwner.CurrentUserId}";
        var chown = $"sudo chown -R {user} {quoted}";
        return HasOwnerPermissions(path) ? $"give the folder to the daemon's user: `{chown}`"
            : $"restore the daemon's access: `{chown} && {chmod}`";
    }

    /// <summary>
    /// Suggests a command, in backticks, that lets this process read some of the user's own files. It changes no
    /// ownership and no other file.
    /// </summary>
    public static string SuggestReadAccess(IReadOnlyList<string> files) => FindDeniedParent(files[0]) is { } parent
        ? SuggestEntering(parent)
        : ContainerEnvironment.IsCurrent ? $"on the host, grant read access to user {FileOwner.CurrentUserId}"
        : "grant read access to all users: " +
            $"`sudo chmod a+r {string.Join(' ', files.Take(MaxFiles).Select(ShellQuoting.Quote))}`";

    private static string SuggestEntering(string folder) => ContainerEnvironment.IsCurrent
        ? $"let user {FileOwner.CurrentUserId} enter {folder}: run `sudo chmod o+x FOLDER` on the host, where FOLDER " +
            $"is what the container sees as {folder}"
        : $"let the daemon's user enter {folder}: `sudo chmod o+x {ShellQuoting.Quote(folder)}`";

    private static bool IsDenied(string path, int mode) =>
        Libc.Access(path, mode) != 0 && Errno.Classify(Marshal.GetLastPInvokeError()) == DiskError.AccessDenied;

    private static string? FindDeniedParent(string folder) =>
        SymlinkPathResolver.ListParents(folder).LastOrDefault(parent => IsDenied(parent, Search));

    /// <summary>
    /// Whether <c>chown</c> without <c>chmod</c> would give this process access: the path belongs to another user, and
    /// its mode already lets its owner read and write.
    /// </summary>
    private static bool HasOwnerPermissions(string path)
    {
        const UnixFileMode ReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        path = SymlinkPathResolver.FindNearestExisting(path);
        try
        {
            return FileOwner.GetUserId(path) != FileOwner.CurrentUserId
                && File.GetUnixFileMode(path).HasFlag(ReadWrite);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
