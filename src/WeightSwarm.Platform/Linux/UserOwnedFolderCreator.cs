namespace WeightSwarm.Platform.Linux;

/// <summary>
/// Creates a folder for another user, like <c>install -d -o USER</c>. It works on open descriptors, so a user who can
/// write to a parent cannot redirect root with a symbolic link.
/// </summary>
public static class UserOwnedFolderCreator
{
    private const int Mode = 0b111_101_101;

    /// <summary>Creates a folder with mode 0755. Missing parents get the owner of the nearest existing one.</summary>
    /// <param name="realPath">An absolute path without symbolic links.</param>
    /// <param name="owner">The folder's owner; null on a file system without owners.</param>
    /// <exception cref="IOException">The path exists or contains a link, or the volume rejects the change.</exception>
    public static void Create(string realPath, UnixUser? owner)
    {
        var existing = SymlinkPathResolver.FindNearestExisting(Path.GetDirectoryName(realPath)!);
        using var parent = SymlinkPathResolver.Open(existing);
        var inherited = owner is null ? null : UnixUser.Find(FileOwner.GetUserId(parent));
        var missing = SymlinkPathResolver.ListParents(realPath).TakeWhile(path => path != existing).Reverse();
        foreach (var path in missing) CreateOne(path, inherited);
        CreateOne(realPath, owner);
    }

    private static void CreateOne(string realPath, UnixUser? owner)
    {
        using var parent = SymlinkPathResolver.Open(Path.GetDirectoryName(realPath)!);
        var entry = $"{LinuxFileSyscalls.GetProcPath(parent)}/{Path.GetFileName(realPath)}";
        if (Libc.MakeFolder(entry, Mode) != 0) throw LinuxFileSyscalls.CreateLastError(realPath);
        if (owner is null) return;
        using var folder = SymlinkPathResolver.Open(realPath);
        // The parent's owner may have renamed somebody else's folder to this name in the meantime.
        if (Directory.EnumerateFileSystemEntries(LinuxFileSyscalls.GetProcPath(folder)).Any())
            throw new IOException($"'{realPath}' was replaced while it was being created");
        if (Libc.ChangeOwner(folder, "", owner.Id, owner.Groups[0], Libc.EmptyPath) == 0)
        {
            // The umask may have removed permissions.
            File.SetUnixFileMode(LinuxFileSyscalls.GetProcPath(folder), (UnixFileMode)Mode);
            return;
        }
        var error = LinuxFileSyscalls.CreateLastError(realPath);
        // A leftover folder would make the next attempt fail as belonging to another user.
        Directory.Delete(entry);
        throw error;
    }
}
