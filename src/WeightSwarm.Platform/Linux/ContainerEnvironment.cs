using System.Text.RegularExpressions;

namespace WeightSwarm.Platform.Linux;

/// <summary>
/// Detects the WeightSwarm container image and adapts advice to it: only volumes persist there, and it has no systemd,
/// sudo or firewall. The methods return lower-case clauses for error messages, with commands in backticks.
/// </summary>
public static partial class ContainerEnvironment
{
    /// <summary>
    /// The environment variable that the WeightSwarm container image sets to 1. Other containers are deliberately not
    /// detected: a system container such as LXC has persistent storage and its own systemd, like a normal host.
    /// </summary>
    public const string Variable = "WEIGHTSWARM_CONTAINER";

    /// <summary>Advice on restarting the daemon, without a final full stop.</summary>
    public const string RestartAdvice = "Restart the container; its log shows any error";

    /// <summary>Advice for when a command finds no daemon, without a final full stop.</summary>
    public const string StartAdvice =
        "Run commands in the daemon's own container, with docker exec or podman exec. If you already do, the " +
        "container's log shows why the daemon is not running";

    /// <summary>Advice for when a command is denied access to the control socket, without a final full stop.</summary>
    public const string UserAdvice = "Run the command as the container's own user, without --user";

    /// <summary>The folder in the container image in which replicas are stored by default; a mount point.</summary>
    public const string DataFolder = "/data";

    /// <summary>What precedes a command on the host, to run it in the container of the manual.</summary>
    public const string Exec = "docker exec -it weightswarm";

    /// <summary>The command for the host that backs up the node into the folder <c>backup</c>.</summary>
    public const string BackupCommand = $"{Run} {BackupVolume} {Image} keys backup /backup";

    private const string Run = "docker run --rm --volumes-from weightswarm", Image = "localhost/weightswarm";
    private const string BackupVolume = "-v \"$PWD/backup:/backup\"";

    /// <summary>Whether this process runs in the WeightSwarm container image.</summary>
    public static bool IsCurrent { get; } = IsSet(Environment.GetEnvironmentVariable);

    /// <summary>The text to append to "mount the disk" in a message, which says how to do so.</summary>
    public static string MountAdvice => IsCurrent
        ? " on the host, and start the container again with the same volumes as before"
        : ", for example with `sudo mount -a`";

    /// <summary>The prefix "sudo " for suggested commands; empty in a container.</summary>
    public static string Sudo => IsCurrent ? "" : "sudo ";

    /// <summary>The suffix " on the host" for suggested commands in a container; empty outside a container.</summary>
    public static string OnHost => IsCurrent ? " on the host" : "";

    /// <summary>Whether the given environment variables identify the WeightSwarm container image.</summary>
    public static bool IsSet(Func<string, string?> environment) => environment(Variable) == "1";

    /// <summary>
    /// Explains why the files at a path would be lost when the container is replaced. Returns null if they would not,
    /// or outside a container. The path must be absolute and free of symbolic links.
    /// </summary>
    public static string? ExplainNotPersistent(string path) =>
        IsCurrent ? ExplainNotPersistent(path, MountEntry.Find(path)) : null;

    internal static string? ExplainNotPersistent(string path, MountEntry? mount) => mount switch
    {
        null or { Point: "/" } => $"{path} is not on a volume, so its files are deleted with the container",
        { Type: "tmpfs" or "ramfs" or "devtmpfs" or "rootfs" } =>
            $"{path} is in memory ({mount.Type}), so its files are lost when the container or the host stops",
        _ when AnonymousVolumeRegex().IsMatch(mount.Root) =>
            $"{path} is on an anonymous volume, which is not reattached when the container is replaced",
        _ => null,
    };

    /// <summary>Advises how to restore the backup at a real path while the daemon's container is stopped.</summary>
    public static string SuggestRestore(string path)
    {
        var isOnVolume = ExplainNotPersistent(path) is null;
        var file = ShellQuoting.Quote(isOnVolume ? path : $"/backup/{Path.GetFileName(path)}");
        return $"on the host, {(isOnVolume ? "" : "put the file in a folder named backup, and ")}run " +
            $"`docker stop weightswarm && {Run} {(isOnVolume ? "" : $"{BackupVolume} ")}{Image} keys restore {file} " +
            "--replace; docker start weightswarm`";
    }

    /// <summary>Rewrites the quoted commands in a text that is read outside the container.</summary>
    public static string ToHostCommands(string text) => !IsCurrent ? text : text
        .Replace("`weightswarm ", $"`{Exec} weightswarm ", StringComparison.Ordinal)
        .Replace("&& weightswarm ", $"&& {Exec} weightswarm ", StringComparison.Ordinal);

    /// <summary>Advises the user to mount persistent storage at an absolute path.</summary>
    public static string SuggestVolume(string path) =>
        "create the container with a named volume or a host folder mounted at that path, as in " +
        $"-v {ShellQuoting.Quote($"/HOST/FOLDER:{path}")}";

    /// <summary>Advises the user to make the container's user the owner of a folder.</summary>
    /// <param name="folder">An absolute path. If it does not exist, its nearest existing parent is used.</param>
    /// <param name="isRecursive">Whether to include the contents. False if they may belong to other users.</param>
    public static string SuggestChown(string folder, bool isRecursive)
    {
        while (!Directory.Exists(folder) && Path.GetDirectoryName(folder) is { } parent)
            (folder, isRecursive) = (parent, false);
        if (MountEntry.Find(Posix.RealPath(folder)) is not { Point: not "/" }) return SuggestVolume(folder);
        var user = FormattableString.Invariant($"{Libc.EffectiveUser()}:{Libc.EffectiveGroup()}");
        return $"the container runs as user {user}, so run `sudo chown {(isRecursive ? "-R " : "")}{user} FOLDER` on " +
            $"the host, where FOLDER is what the container sees as {folder}; or run the container as that folder's " +
            "owner, with --user";
    }

    /// <summary>Advises the user how to make the read-only mount at an absolute path writable.</summary>
    public static string SuggestWritableMount(string path) =>
        MountEntry.Find(path) is not { Point: not "/" } mount ? SuggestVolume(path)
            : $"create the container without :ro on the volume {mount.Point}; if it has no :ro, the disk has errors: " +
                "see `sudo dmesg` on the host";

    // Docker and Podman name an anonymous volume with 64 random hexadecimal digits.
    [GeneratedRegex("/[0-9a-f]{64}/_data$")]
    private static partial Regex AnonymousVolumeRegex();
}
