using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// What is wrong with a state folder on the disk, whether a daemon runs on it or not. Changes nothing.
/// </summary>
public static class StateFolderLook
{
    // With less the database cannot be written for long, nor its copy be made.
    private const long NeededBytes = 100_000_000;
    private const UnixFileMode ForOthers =
        UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>Every trouble of the folder and of the volume that it lies on.</summary>
    /// <param name="folder">Absolute; must be there.</param>
    /// <exception cref="UnauthorizedAccessException">This user may not look into it.</exception>
    /// <exception cref="IOException">The disk does not say.</exception>
    public static IEnumerable<Trouble> At(string folder)
    {
        if (Posix.IsReadOnly(folder))
            yield return new Trouble(
                TroubleKinds.DiskReadOnly, folder, $"The state folder {folder} is on a disk that is read-only",
                Sentence.Of(FileSystems.HowToWrite(folder)));
        var (_, free) = Posix.SpaceOf(folder);
        if (free < NeededBytes)
            yield return new Trouble(
                TroubleKinds.DiskFull, folder, $"The disk of the state folder {folder} has {ByteSize.Format(free)} " +
                $"free, and the node's database needs {ByteSize.Format(NeededBytes)}",
                $"Free some space there: `du -xh {ShellText.Word(folder)} | sort -h | tail` names the largest folders");
        var owner = FileOwner.Of(folder);
        var others = Directory.EnumerateFileSystemEntries(folder).Where(path => IsOfAnother(path, owner)).ToList();
        if (others.Count > 0)
            yield return new Trouble(
                TroubleKinds.WrongOwner, folder, $"In the state folder {folder} {Sentence.Some(
                    [.. others.Select(path => Path.GetFileName(path))])} belong to another user than the folder, as " +
                "after a start with sudo, and the daemon may not write there",
                $"Give them back: `sudo chown -R --reference={ShellText.Word(folder)} {ShellText.Word(folder)}`");
        foreach (var key in Directory.EnumerateFiles(folder, "*.key"))
            if ((File.GetUnixFileMode(key) & ForOthers) != 0)
                yield return new Trouble(
                    TroubleKinds.KeyReadable, key, $"Other users of this machine can read the key {key}, and speak " +
                    "for this node with it", $"Close it: `sudo chmod 600 {ShellText.Word(key)}`");
    }

    /// <summary>The default donation may be a volume of its own, with any owner.</summary>
    private static bool IsOfAnother(string path, uint owner)
    {
        try
        {
            return Path.GetFileName(path) != "donation" && FileOwner.Of(path) != owner;
        }
        catch (IOException)
        {
            // A daemon that runs here makes files and deletes them.
            return false;
        }
    }
}
