using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Checks a state folder on disk without changing it. Works whether or not a daemon is running.</summary>
public static class StateFolderLook
{
    // With less free space the database soon becomes unwritable and cannot be backed up.
    private const long NeededBytes = 100_000_000;
    private const UnixFileMode ForOthers =
        UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>Returns all problems with the folder and its volume.</summary>
    /// <param name="folder">Absolute path of an existing folder.</param>
    /// <exception cref="UnauthorizedAccessException">The current user may not read the folder.</exception>
    /// <exception cref="IOException">The disk could not be queried.</exception>
    public static IEnumerable<Trouble> At(string folder)
    {
        if (Posix.IsReadOnly(folder))
            yield return new Trouble(
                TroubleKinds.DiskReadOnly, folder, $"The state folder {folder} is on a read-only disk",
                Sentence.Of(FileSystems.HowToWrite(folder)));
        var (_, free) = Posix.SpaceOf(folder);
        if (free < NeededBytes)
            yield return new Trouble(
                TroubleKinds.DiskFull, folder, $"The disk of the state folder {folder} has {ByteSize.Format(free)} " +
                $"free, and the node's database needs {ByteSize.Format(NeededBytes)}",
                $"Free some space there: `du -xh {ShellText.Word(folder)} | sort -h | tail` lists the largest folders");
        var owner = FileOwner.Of(folder);
        var others = Directory.EnumerateFileSystemEntries(folder).Where(path => IsOfAnother(path, owner)).ToList();
        if (others.Count > 0)
            yield return new Trouble(
                TroubleKinds.WrongOwner, folder, $"The state folder {folder} contains files that belong to another " +
                $"user, as happens after a start with sudo, so the daemon may be unable to write to them: " +
                $"{Sentence.Some([.. others.Select(path => Path.GetFileName(path))])}",
                $"Restore their ownership: `sudo chown -R --reference={ShellText.Word(folder)} " +
                $"{ShellText.Word(folder)}`");
        foreach (var key in Directory.EnumerateFiles(folder, "*.key"))
            if ((File.GetUnixFileMode(key) & ForOthers) != 0)
                yield return new Trouble(
                    TroubleKinds.KeyReadable, key,
                    $"Other users of this machine can read the key {key} and use it to impersonate this node",
                    $"Restrict access: `sudo chmod 600 {ShellText.Word(key)}`");
    }

    /// <summary>
    /// Whether another user owns a path. Ignores the default donation, which may be a separate volume.
    /// </summary>
    private static bool IsOfAnother(string path, uint owner)
    {
        try
        {
            return Path.GetFileName(path) != "donation" && FileOwner.Of(path) != owner;
        }
        catch (IOException)
        {
            // A running daemon may have just deleted the file.
            return false;
        }
    }
}
