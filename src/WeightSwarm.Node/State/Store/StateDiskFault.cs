using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>The reasons why a state folder cannot be written.</summary>
public enum StateDiskFaultKind
{
    /// <summary>The volume has no free space or inodes, or the user's quota is exhausted.</summary>
    Full,

    /// <summary>The volume is mounted read-only.</summary>
    ReadOnly,

    /// <summary>A write failed for another reason.</summary>
    Other,
}

/// <summary>
/// The reason why a state folder cannot be written. <c>Cause</c> and <c>Remedy</c> start in lower case, and have no
/// full stop.
/// </summary>
public sealed record StateDiskFault(StateDiskFaultKind Kind, string Cause, string Remedy)
{
    /// <summary>With fewer free bytes the disk counts as full, so that work is refused before it starts.</summary>
    internal const long MinFreeBytes = 1_000_000;

    /// <summary>With fewer free bytes the owner is warned, and the database may not be backed up.</summary>
    internal const long LowBytes = 100_000_000;

    private const int MinFreeInodes = 8, ProbeBytes = 256 << 10;

    /// <summary>Returns the fault that a folder's volume reports, without any disk access; null if none.</summary>
    internal static StateDiskFault? Find(string folder, long neededBytes = MinFreeBytes)
    {
        if (Posix.IsReadOnly(folder))
            return new StateDiskFault(
                StateDiskFaultKind.ReadOnly, $"the state folder {folder} is on a read-only disk",
                FileSystemIdentifier.FormatRemountHint(folder));
        var (bytes, inodes) = Posix.GetUsableSpace(folder);
        if (bytes < neededBytes)
            return new StateDiskFault(
                StateDiskFaultKind.Full,
                $"the disk of the state folder {folder} is full ({ByteSize.Format(bytes)} free)",
                SuggestFreeingSpace(folder));
        if (inodes < MinFreeInodes)
            return new StateDiskFault(
                StateDiskFaultKind.Full, $"the disk of the state folder {folder} is full: it has run out of inodes",
                $"delete some files there: `{FormatDu(folder, "--inodes -x")}` lists the folders with the most");
        return null;
    }

    /// <summary>
    /// Returns the fault of a folder's volume; null if none. Writes a temporary file, because nothing else reveals a
    /// quota. The folder need not exist.
    /// </summary>
    public static StateDiskFault? Probe(string folder)
    {
        while (!Directory.Exists(folder) && Path.GetDirectoryName(folder) is { Length: > 0 } parent) folder = parent;
        if (Find(folder) is { } reported) return reported;
        try
        {
            using var file = File.OpenHandle(
                Path.Combine(folder, $".{Guid.NewGuid():N}{AtomicFile.TemporarySuffix}"), FileMode.CreateNew,
                FileAccess.Write, FileShare.ReadWrite, FileOptions.DeleteOnClose);
            RandomAccess.Write(file, new byte[ProbeBytes], 0);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (Errno.Classify(e.HResult) != DiskError.Full) return null;
            return new StateDiskFault(
                StateDiskFaultKind.Full,
                $"the disk of the state folder {folder} is full, or user {FileOwner.CurrentUserId} is over its quota",
                $"raise the quota, or {SuggestFreeingSpace(folder)}");
        }
    }

    /// <summary>Returns the reason for a write that has failed.</summary>
    internal static StateDiskFault FromError(string folder, Exception error) => Probe(folder) ?? new StateDiskFault(
        StateDiskFaultKind.Other,
        $"the state folder {folder} cannot be written ({error.GetBaseException().Message.TrimEnd('.')})",
        $"look for disk errors with `sudo dmesg`{ContainerEnvironment.OnHost}, and check the folder's permissions");

    internal static string SuggestFreeingSpace(string folder) =>
        $"free some space there: `{FormatDu(folder, "-xh")}` lists the largest folders";

    /// <summary>Returns the cause and the remedy on one line.</summary>
    public override string ToString() => $"{Cause}; {Remedy}";

    // The whole volume, because it is usually another program that has filled it.
    private static string FormatDu(string folder, string options) =>
        $"{ContainerEnvironment.Sudo}du {options} \"$(stat -c %m {ShellQuoting.Quote(folder + "/")})\" " +
        "| sort -h | tail";
}
