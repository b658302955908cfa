using System.Text.RegularExpressions;
using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Cli.Setup;

/// <summary>A file system on which space can be donated.</summary>
/// <param name="MountPoint">Absolute path.</param>
/// <param name="Type">The kernel's name for the file system, such as ext4.</param>
/// <param name="FreeBytes">Space available to an ordinary user.</param>
/// <param name="HoldsState">Whether it holds the state folder, which contains the default donated folder.</param>
internal sealed record Disk(string MountPoint, string Type, long FreeBytes, bool HoldsState);

/// <summary>Lists the mounted file systems on which the user could donate disk space.</summary>
internal static partial class DiskFinder
{
    private const long MinFreeBytes = 100_000_000;

    // A dead network share never responds.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(3);

    private static readonly string[] _types =
    [
        "bcachefs", "btrfs", "cifs", "exfat", "ext2", "ext3", "ext4", "f2fs", "fuse.mergerfs", "fuse.shfs", "fuseblk",
        "jfs", "nfs", "nfs4", "ntfs3", "smb3", "vfat", "virtiofs", "xfs", "zfs",
    ];

    // Mounts that other programs manage.
    private static readonly string[] _foreign = ["/efi", "/nix", "/snap", "/var/lib", "/var/log", "/var/snap"];

    private sealed record Mount(string Device, string Point, string Type, bool IsWritable);

    /// <summary>Returns one entry per file system: the state folder's first, then by descending free space.</summary>
    public static async Task<IReadOnlyList<Disk>> FindAsync(
        HostMachine machine, string stateFolder, TimeProvider clock, CancellationToken cancellation)
    {
        var table = await File.ReadAllLinesAsync(machine.ResolvePath("/proc/self/mountinfo"), cancellation);
        // A later mount hides an earlier one at the same point.
        var mounts = table.Select(Parse).OfType<Mount>().Reverse().DistinctBy(mount => mount.Point).ToList();
        var state = mounts.Where(mount => mount.Point == "/" || Paths.IsWithin(stateFolder, mount.Point))
            .MaxBy(mount => mount.Point.Length) ?? new Mount("", "/", "", IsWritable: true);
        var others = mounts.Where(mount => mount.Device != state.Device && IsSuitable(mount))
            .OrderBy(mount => mount.Point.Length).DistinctBy(mount => mount.Device);
        var disks = await Task.WhenAll(others.Prepend(state).Select(async mount => new Disk(
            mount.Point, mount.Type,
            await GetFreeBytesAsync(
                machine.ResolvePath(mount == state ? stateFolder : mount.Point), clock, cancellation),
            HoldsState: mount == state)));
        return [.. disks.Where(disk => disk.HoldsState || disk.FreeBytes >= MinFreeBytes)
            .OrderByDescending(disk => disk.HoldsState).ThenByDescending(disk => disk.FreeBytes)];
    }

    /// <summary>Returns the free space at a path or its nearest existing parent; 0 if it cannot be read.</summary>
    public static async Task<long> GetFreeBytesAsync(string path, TimeProvider clock, CancellationToken cancellation)
    {
        try
        {
            return await Task.Run(() => ReadFreeBytes(path), cancellation).WaitAsync(_timeout, clock, cancellation);
        }
        catch (Exception e) when (e is TimeoutException or IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    private static long ReadFreeBytes(string path)
    {
        while (!Path.Exists(path) && Path.GetDirectoryName(path) is { } parent) path = parent;
        // Containers mount single files.
        return Directory.Exists(path) ? new DriveInfo(path).AvailableFreeSpace : 0;
    }

    private static bool IsSuitable(Mount mount) =>
        mount.IsWritable && _types.Contains(mount.Type) && ServicePathRules.GetWriteRejection(mount.Point) is null
        && !_foreign.Any(folder => Paths.IsWithin(mount.Point, folder));

    /// <summary>Parses a line of proc_pid_mountinfo(5).</summary>
    private static Mount? Parse(string line) =>
        line.Split(" - ") is [var mount, var source]
        && mount.Split(' ') is [_, _, var device, _, var point, var options, ..]
            ? new Mount(
                device, OctalEscape().Replace(point, match => $"{(char)Convert.ToInt32(match.Value[1..], 8)}"),
                source.Split(' ')[0], options.StartsWith("rw", StringComparison.Ordinal))
            : null;

    [GeneratedRegex(@"\\[0-7]{3}")]
    private static partial Regex OctalEscape();
}
