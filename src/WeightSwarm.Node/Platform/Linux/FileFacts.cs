namespace WeightSwarm.Node.Platform.Linux;

/// <summary>What the file system knows of one path; links are not followed. Source: statx(2).</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Bytes">Apparent size.</param>
/// <param name="BlockBytes">What it takes on disk: 512 times the blocks. A sparse file takes less than its
/// size.</param>
/// <param name="ModifiedNs">Modification time, Unix nanoseconds.</param>
/// <param name="Device">The volume's device number; may differ after a restart of the machine.</param>
/// <param name="Inode">Inode number.</param>
/// <param name="Links">Number of hard links.</param>
public sealed record FileFacts(
    FileKind Kind, long Bytes, long BlockBytes, long ModifiedNs, ulong Device, ulong Inode, int Links)
{
    /// <summary>The facts, or null when there is nothing at the path.</summary>
    /// <exception cref="IOException">The file system refuses to answer.</exception>
    public static FileFacts? Of(string path)
    {
        if (Posix.Statx(Path.GetFullPath(path)) is not { } stat) return null;
        var modified = stat.ModifiedSeconds * 1_000_000_000 + stat.ModifiedNanoseconds;
        var device = (ulong)stat.DeviceMajor << 32 | stat.DeviceMinor;
        return new FileFacts(
            LinuxFiles.KindOf(stat.Mode), (long)stat.Size, (long)stat.Blocks * 512, modified, device,
            stat.Inode, (int)stat.Links);
    }
}
