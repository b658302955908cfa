using System.Buffers.Binary;
using System.Security.Cryptography;

namespace WeightSwarm.Platform.Linux;

/// <summary>
/// Identifies the file system that contains a folder. The device number is not enough: each btrfs subvolume has its
/// own, although they all share the same free space.
/// </summary>
public static class FileSystemIdentifier
{
    private const string Mounts = "/proc/self/mountinfo";

    /// <summary>Returns an id shared by all folders on one file system for as long as it stays mounted.</summary>
    /// <param name="folder">Absolute; must exist.</param>
    /// <exception cref="IOException">The folder or the mount table cannot be read.</exception>
    internal static ulong GetId(string folder)
    {
        var stat = Posix.Statx(folder) ?? throw new DirectoryNotFoundException($"{folder} does not exist");
        // Major number 0 marks a virtual device; any other identifies a real disk.
        return stat.DeviceMajor != 0 || stat.Mount is not { } mount ? stat.Device
            : GetId(mount, File.ReadLines(Mounts)) ?? stat.Device;
    }

    /// <summary>
    /// Returns advice on making a read-only disk writable, given an absolute path on it. Commands are in backticks.
    /// </summary>
    public static string FormatRemountHint(string path) => ContainerEnvironment.IsCurrent
        ? ContainerEnvironment.SuggestWritableMount(path)
        : "remount the disk read-write with `sudo mount -o remount,rw \"$(findmnt -fno TARGET -T " +
            $"{ShellQuoting.Quote(path)})\"`; if that fails, the disk has errors: see `sudo dmesg`";

    /// <summary>
    /// Looks up a mount id from statx(2) in the lines of /proc/self/mountinfo. Returns the id of its file system; null
    /// if it is not listed.
    /// </summary>
    internal static ulong? GetId(ulong mount, IEnumerable<string> mounts)
    {
        var start = FormattableString.Invariant($"{mount} ");
        if (mounts.FirstOrDefault(line => line.StartsWith(start, StringComparison.Ordinal)) is not { } found)
            return null;
        var fields = found.Split(' ');
        var dash = Array.IndexOf(fields, "-");
        // The datasets of a ZFS pool are separate file systems that share the pool's space.
        if (fields[dash + 1] == "zfs") return GetPoolId(fields[dash + 2].Split('/')[0]);
        var device = fields[2].Split(':');
        return MakeDeviceId(uint.Parse(device[0], provider: null), uint.Parse(device[1], provider: null));
    }

    private static ulong GetPoolId(string name) =>
        BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    private static ulong MakeDeviceId(uint major, uint minor) => (ulong)major << 32 | minor;
}
