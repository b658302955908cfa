using System.Text.RegularExpressions;

namespace WeightSwarm.Platform.Linux;

/// <summary>A mounted file system, parsed from a line of /proc/self/mountinfo; see proc_pid_mountinfo(5).</summary>
/// <param name="Root">The folder of the file system that is mounted; "/" for all of it.</param>
/// <param name="Point">The mount point.</param>
/// <param name="Type">The file system's type, such as ext4 or fuse.mergerfs.</param>
public sealed partial record MountEntry(string Root, string Point, string Type)
{
    /// <summary>The mounted device or other source, such as /dev/sdb1.</summary>
    public string Source { get; init; } = "";

    /// <summary>The options of the mount and of its file system, separated by commas.</summary>
    public string Options { get; init; } = "";

    /// <summary>Whether the mount is read-only although its file system is writable.</summary>
    public bool IsReadOnlyView { get; init; }

    /// <summary>Whether it merges the folders of several disks, and keeps each file on one of them.</summary>
    public bool IsPool => Type is "fuse.mergerfs" or "fuse.shfs" or "fuse.mhddfs";

    /// <summary>
    /// Returns the mount that contains a path, without accessing its disk. The path must be absolute and free of
    /// symbolic links, but need not exist. Returns null if no mount is listed for it, as can happen in a chroot.
    /// </summary>
    public static MountEntry? Find(string path) => Find(path, File.ReadLines("/proc/self/mountinfo"));

    /// <summary>Finds the mount that contains a resolved path, given the lines of /proc/self/mountinfo.</summary>
    public static MountEntry? Find(string path, IEnumerable<string> lines) => Find(path, lines.Select(Parse));

    internal static MountEntry? Find(string path, IEnumerable<MountEntry> mounts) => mounts
        .Where(mount => mount.Point == "/" || $"{path}/".StartsWith($"{mount.Point}/", StringComparison.Ordinal))
        // The last mount at a point hides the earlier ones.
        .OrderBy(mount => mount.Point.Length).LastOrDefault();

    /// <summary>Parses one line of /proc/self/mountinfo.</summary>
    public static MountEntry Parse(string line)
    {
        var fields = line.Split(' ');
        var dash = Array.IndexOf(fields, "-");
        return new MountEntry(Unescape(fields[3]), Unescape(fields[4]), fields[dash + 1])
        {
            Source = Unescape(fields[dash + 2]),
            Options = $"{fields[5]},{fields[^1]}",
            IsReadOnlyView = fields[5].Split(',')[0] == "ro" && fields[^1].Split(',')[0] == "rw",
        };
    }

    private static string Unescape(string field) =>
        OctalEscapeRegex().Replace(field, escape => ((char)Convert.ToInt32(escape.Groups[1].Value, 8)).ToString());

    [GeneratedRegex(@"\\([0-7]{3})")]
    private static partial Regex OctalEscapeRegex();
}
