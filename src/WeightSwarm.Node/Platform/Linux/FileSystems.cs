using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>
/// Which file system a folder lies on. The device number of its files does not tell: each subvolume of one btrfs has
/// its own, though all share the same free space.
/// </summary>
internal static class FileSystems
{
    private const string Mounts = "/proc/self/mountinfo";

    /// <summary>A number that all folders on one file system share, while it stays mounted.</summary>
    /// <param name="folder">Absolute; must exist.</param>
    /// <exception cref="IOException">The system does not say.</exception>
    public static ulong NumberOf(string folder)
    {
        var stat = Posix.Statx(folder) ?? throw new DirectoryNotFoundException($"{folder} is not there");
        var device = Number(stat.DeviceMajor, stat.DeviceMinor);
        // Disks have a number of their own; 0 stands before those that the system makes up.
        return stat.DeviceMajor != 0 || stat.Mount is not { } mount ? device
            : NumberOf(mount, File.ReadLines(Mounts)) ?? device;
    }

    /// <summary>What the owner of a disk that is mounted read-only can do, with commands in backticks.</summary>
    /// <param name="path">Absolute; lies on it.</param>
    public static string HowToWrite(string path) =>
        $"write to that disk again with `sudo mount -o remount,rw $(findmnt -no TARGET -T {ShellText.Word(path)})`; " +
        "if it refuses, the disk has faults: see `sudo dmesg`";

    /// <summary>The same by the number of the mount; null when that is not in the list.</summary>
    /// <param name="mount">See statx(2), stx_mnt_id.</param>
    /// <param name="mounts">Lines as in proc_pid_mountinfo(5).</param>
    internal static ulong? NumberOf(ulong mount, IEnumerable<string> mounts)
    {
        var start = FormattableString.Invariant($"{mount} ");
        if (mounts.FirstOrDefault(line => line.StartsWith(start, StringComparison.Ordinal)) is not { } found)
            return null;
        var fields = found.Split(' ');
        var dash = Array.IndexOf(fields, "-");
        // The data sets of a ZFS pool are file systems of their own, and share its space.
        if (fields[dash + 1] == "zfs") return NumberOfPool(fields[dash + 2].Split('/')[0]);
        var device = fields[2].Split(':');
        return Number(uint.Parse(device[0], provider: null), uint.Parse(device[1], provider: null));
    }

    private static ulong NumberOfPool(string name) =>
        BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    private static ulong Number(uint major, uint minor) => (ulong)major << 32 | minor;
}
