using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Checks a state folder on disk without changing it. Works whether or not a daemon is running.</summary>
public static class StateFolderCheck
{
    // With less free space the database soon becomes unwritable and cannot be backed up.
    private const long NeededBytes = 100_000_000;
    private const UnixFileMode GroupOrOtherAccess =
        UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>Returns all problems with an existing folder, given by absolute path, and with its volume.</summary>
    /// <exception cref="UnauthorizedAccessException">The current user may not read the folder.</exception>
    /// <exception cref="IOException">The disk could not be queried.</exception>
    public static IEnumerable<Diagnostic> FindProblems(string folder)
    {
        if (Posix.IsReadOnly(folder))
            yield return new Diagnostic(
                DiagnosticKinds.DiskReadOnly, folder, $"The state folder {folder} is on a read-only disk",
                SentenceFormatter.Capitalise(FileSystemIdentifier.FormatRemountHint(folder)));
        var (_, free) = Posix.GetSpace(folder);
        if (free < NeededBytes)
            yield return new Diagnostic(
                DiagnosticKinds.DiskFull, folder,
                $"The disk of the state folder {folder} has {ByteSize.Format(free)} " +
                $"free, and the node's database needs {ByteSize.Format(NeededBytes)}",
                $"Free some space there: `du -xh {ShellQuoting.Quote(folder)} | sort -h | tail` lists the largest " +
                "folders");
        var owner = FileOwner.GetUserId(folder);
        var others = Directory.EnumerateFileSystemEntries(folder).Where(path => IsOwnedByOtherUser(path, owner))
            .ToList();
        if (others.Count > 0)
            yield return new Diagnostic(
                DiagnosticKinds.WrongOwner, folder,
                $"The state folder {folder} contains files that belong to another " +
                "user, as happens after a start with sudo, so the daemon may be unable to write to them: " +
                $"{SentenceFormatter.JoinFirst([.. others.Select(path => Path.GetFileName(path))])}",
                $"Restore their ownership: `sudo chown -R --reference={ShellQuoting.Quote(folder)} " +
                $"{ShellQuoting.Quote(folder)}`");
        foreach (var key in Directory.EnumerateFiles(folder, "*.key"))
            if ((File.GetUnixFileMode(key) & GroupOrOtherAccess) != 0)
                yield return new Diagnostic(
                    DiagnosticKinds.KeyReadable, key,
                    $"Other users of this machine can read the key {key} and use it to impersonate this node",
                    $"Restrict access: `sudo chmod 600 {ShellQuoting.Quote(key)}`");
    }

    /// <summary>
    /// Whether another user owns a path. Ignores the default donated folder, which may be a separate volume.
    /// </summary>
    private static bool IsOwnedByOtherUser(string path, uint owner)
    {
        try
        {
            return Path.GetFileName(path) != "donation" && FileOwner.GetUserId(path) != owner;
        }
        catch (IOException)
        {
            // A running daemon may have just deleted the file.
            return false;
        }
    }
}
