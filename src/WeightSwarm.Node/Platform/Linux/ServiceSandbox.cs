using System.Runtime.InteropServices;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>
/// What systemd's sandbox keeps from a daemon that runs as the system service, and the command that lets it in. The
/// system's own errors mislead there: home folders seem to be empty, and disks mounted read-only, even to root.
/// </summary>
public sealed class ServiceSandbox
{
    /// <summary>The folder that the service gets in one that belongs to somebody else.</summary>
    public const string Subfolder = "weightswarm";

    private const int CanRead = 4, CanWrite = 2, NoAccess = 13; // R_OK, W_OK, EACCES

    private static readonly string[] _homes = ["/home", "/root", "/run/user"];
    private static readonly string[] _temporary = ["/tmp", "/var/tmp"];

    private readonly bool _isService;
    private readonly (string Point, string Type)[] _mounts;

    /// <summary>For a process that sees these mounts.</summary>
    /// <param name="mounts">Text of /proc/self/mountinfo.</param>
    /// <param name="stateDirectory">$STATE_DIRECTORY: systemd sets it for a service with a state folder.</param>
    internal ServiceSandbox(string mounts, string? stateDirectory)
    {
        _isService = !string.IsNullOrEmpty(stateDirectory);
        _mounts = [.. mounts.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Mount)];
    }

    /// <summary>Whether this process is the system service.</summary>
    public static bool IsService => !string.IsNullOrEmpty(StateDirectory);

    private static string? StateDirectory => Environment.GetEnvironmentVariable("STATE_DIRECTORY");

    /// <summary>That of this process, as it is at the moment.</summary>
    public static ServiceSandbox Look() => new(File.ReadAllText("/proc/self/mountinfo"), StateDirectory);

    /// <summary>Why files there cannot be read, with the remedy; null when the sandbox is not what is in the
    /// way.</summary>
    /// <param name="path">Absolute.</param>
    public string? WhyNotReadable(string path)
    {
        if (IsHidden(path))
            return $"the service sees no home folders, and '{path}' lies in one: let it read that folder with " +
                $"`sudo weightswarm service install --read {ShellText.Word(path)}`, and try again";
        if (!_isService || Libc.Access(path, CanRead) == 0 || Marshal.GetLastPInvokeError() != NoAccess) return null;
        return $"the service's user may not read '{path}': give it the right with `sudo chmod -R o+rX " +
            $"{ShellText.Word(path)}`, and with `chmod o+x` for folders above it that let only some users pass";
    }

    /// <summary>Why nothing can be written there, with the remedy; null as for <see cref="WhyNotReadable"/>.</summary>
    /// <param name="path">Absolute; need not exist.</param>
    public string? WhyNotWritable(string path)
    {
        var isHidden = IsHidden(path);
        if (!isHidden && (!_isService || MayWrite(NearestExisting(path)))) return null;
        var what = isHidden ? $"the service sees no home folders, and '{path}' lies in one" :
            $"the service may not write to '{path}'";
        var own = OwnFolderAbove(path) is { } folder ? $"{folder} is its own, or " : "";
        return $"{what}: {own}`sudo weightswarm service install --folder {ShellText.Word(path)}` gives it a folder " +
            "there, and names it";
    }

    /// <summary>Why a folder is no place for what is to stay, with the remedy; null when it may be one.</summary>
    /// <param name="path">Absolute.</param>
    public string? WhyNotLasting(string path) => _isService && _temporary.Any(folder => IsWithin(path, folder))
        ? $"the system deletes what lies in '{path}': choose a folder elsewhere"
        : null;

    /// <summary>
    /// The folder that is meant where somebody names one that belongs to others: the daemon's own in it, if there is
    /// one.
    /// </summary>
    /// <param name="path">Absolute.</param>
    public static string OwnFolderIn(string path)
    {
        var own = Path.Combine(path, Subfolder);
        return Directory.Exists(own) && !MayWrite(path) && MayWrite(own) ? own : path;
    }

    private bool IsHidden(string path) => _homes.Any(home => IsWithin(path, home)
        && _mounts.Any(m => m.Point == home && m.Type == "tmpfs")
        // What the service is shown of a home folder is mounted below the empty one.
        && !_mounts.Any(m => m.Point != home && IsWithin(m.Point, home) && IsWithin(path, m.Point)));

    private static string? OwnFolderAbove(string path)
    {
        for (var at = path; at is not null; at = Path.GetDirectoryName(at))
            if (OwnFolderIn(at) is var own && own != at) return own;
        return null;
    }

    private static string NearestExisting(string path)
    {
        var at = path;
        while (!Path.Exists(at)) at = Path.GetDirectoryName(at) ?? "/";
        return at;
    }

    private static bool MayWrite(string path) => Libc.Access(path, CanWrite) == 0;

    private static bool IsWithin(string path, string folder) =>
        path == folder || path.StartsWith(folder + "/", StringComparison.Ordinal);

    /// <summary>See proc_pid_mountinfo(5): the fifth field, and the first after the lone dash.</summary>
    private static (string Point, string Type) Mount(string line)
    {
        var fields = line.Split(' ');
        var dash = Array.IndexOf(fields, "-");
        return (fields[4].Replace("\\040", " ").Replace("\\134", "\\"), fields[dash + 1]);
    }
}
