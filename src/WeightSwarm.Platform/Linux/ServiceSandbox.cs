using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace WeightSwarm.Platform.Linux;

/// <summary>
/// Explains access failures caused by the system service's systemd sandbox, and suggests the command that grants
/// access. System errors are misleading in the sandbox: home folders appear empty and disks appear read-only, even to
/// root.
/// </summary>
public sealed partial class ServiceSandbox
{
    /// <summary>Name of the subfolder that the service writes to when a user gives it one of their folders.</summary>
    public const string Subfolder = "weightswarm";

    private const int CanRead = 4, CanWrite = 2, NoAccess = 13; // R_OK, W_OK, EACCES

    private static readonly string[] _homes = ["/home", "/root", "/run/user"];
    private static readonly string[] _temporary = ["/tmp", "/var/tmp"];

    private readonly bool _isService;
    private readonly MountEntry[] _mounts;

    /// <summary>
    /// Creates a description of the sandbox from the text of /proc/self/mountinfo and the value of systemd's
    /// $STATE_DIRECTORY (null if unset).
    /// </summary>
    internal ServiceSandbox(string mounts, string? stateDirectory)
    {
        _isService = !string.IsNullOrEmpty(stateDirectory);
        _mounts = [.. mounts.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(MountEntry.Parse)];
    }

    /// <summary>Whether this process is the system service.</summary>
    public static bool IsService => !string.IsNullOrEmpty(StateDirectory);

    private static string? StateDirectory => Environment.GetEnvironmentVariable("STATE_DIRECTORY");

    /// <summary>
    /// Whether a text starts with a suggested <c>weightswarm</c> command that needs root for the system service,
    /// because it uses the service's files or opens a folder to it.
    /// </summary>
    public static bool NeedsRoot(ReadOnlySpan<char> text) => RootCommand().IsMatch(text);

    /// <summary>Reads the current sandbox state of this process.</summary>
    public static ServiceSandbox Detect() => new(File.ReadAllText("/proc/self/mountinfo"), StateDirectory);

    /// <summary>Whether the sandbox, and not the file system, makes a resolved path read-only.</summary>
    public bool IsWriteProtected(string path) =>
        _isService && MountEntry.Find(path, _mounts) is { IsReadOnlyView: true };

    /// <summary>Explains why an absolute path is unreadable, with a fix; null if not due to the sandbox.</summary>
    public string? ExplainNotReadable(string path)
    {
        if (IsHidden(path))
            return $"'{path}' is in a home folder, which the service cannot see: grant read access with `sudo " +
                $"weightswarm service install --read {ShellQuoting.Quote(path)}` and try again";
        if (!_isService || Libc.Access(path, CanRead) == 0 || Marshal.GetLastPInvokeError() != NoAccess) return null;
        return $"the service's user may not read '{path}': rerun with sudo to be offered an automatic fix; or " +
            $"let all users read it with `sudo chmod -R o+rX {ShellQuoting.Quote(path)}`, and `chmod o+x` on " +
            "any restricted parent folders";
    }

    /// <summary>Explains why a path is not writable and how to fix it. Null if the sandbox is not the cause.</summary>
    /// <param name="path">Absolute; need not exist.</param>
    public string? ExplainNotWritable(string path)
    {
        var isHidden = IsHidden(path);
        if (!isHidden && (!_isService || IsWritable(SymlinkPathResolver.FindNearestExisting(path)))) return null;
        var problem = isHidden ? $"'{path}' is in a home folder, which the service cannot see" :
            $"the service is not allowed to write to '{path}'";
        var own = FindServiceFolderAbove(path) is { } folder ? $"use the service's folder {folder}, or " : "";
        return $"{problem}: {own}run `sudo weightswarm service install --folder {ShellQuoting.Quote(path)}`, which " +
            "gives the service a writable folder there and prints that folder's path";
    }

    /// <summary>
    /// Returns an error message if the service was given a path in a temporary folder; otherwise null.
    /// </summary>
    public string? ExplainNotPersistent(string path) =>
        _isService && _temporary.Any(folder => Paths.IsWithin(path, folder))
        ? $"'{path}' is temporary and the system deletes its contents: choose another folder"
        : null;

    /// <summary>
    /// Explains that an absolute path is writable only until the service restarts, with a fix; otherwise null. systemd
    /// protects only the disks that are mounted when the service starts.
    /// </summary>
    public string? ExplainWritableUntilRestart(string path)
    {
        if (!IsWriteProtected("/") || !Path.IsPathRooted(path)) return null;
        var existing = SymlinkPathResolver.FindNearestExisting(ResolveServiceFolder(path));
        if (!IsWritable(existing) || ServiceWritablePaths.Read() is not { } granted) return null;
        var real = SymlinkPathResolver.Resolve(existing);
        string[] folders = [.. granted, .. StateDirectory?.Split(':') ?? []];
        // Resolving a path may touch another disk, so that is tried last.
        if (folders.Concat(folders.Select(LinuxFileSyscalls.RealPath).OfType<string>())
            .Any(folder => Paths.IsWithin(real, folder))) return null;
        return $"the service would lose write access to '{path}' when it restarts: run `sudo weightswarm service " +
            $"install --folder {ShellQuoting.Quote(path)}`, and try again";
    }

    /// <summary>
    /// Returns the folder that the daemon should write to, given an absolute path. Normally that is the path itself.
    /// Its <c>weightswarm</c> subfolder, if present and writable, is used instead when the path is not writable, or
    /// when this is the system service and the path belongs to another user.
    /// </summary>
    public static string ResolveServiceFolder(string path)
    {
        var own = Path.Combine(path, Subfolder);
        if (!Directory.Exists(own) || !IsWritable(own)) return path;
        // On a volume without file owners, the service can write to the user's folders too.
        return !IsWritable(path) || (IsService && FileOwner.GetUserId(path) != FileOwner.CurrentUserId) ? own : path;
    }

    private bool IsHidden(string path) => _homes.Any(home => Paths.IsWithin(path, home)
        && _mounts.Any(m => m.Point == home && m.Type == "tmpfs")
        // Paths exposed to the service are mounted below the empty home folder.
        && !_mounts.Any(m => m.Point != home && Paths.IsWithin(m.Point, home) && Paths.IsWithin(path, m.Point)));

    private static string? FindServiceFolderAbove(string path)
    {
        for (var at = path; at is not null; at = Path.GetDirectoryName(at))
            if (ResolveServiceFolder(at) is var own && own != at) return own;
        return null;
    }

    private static bool IsWritable(string path) => Libc.Access(path, CanWrite) == 0;

    [GeneratedRegex(
        "^weightswarm (setup|keys|adopt|export|config (un)?set|dashboard (on|off)|donate [^`]* --take-over" +
        @"|(add|donate SIZE|publish) (PATH|FOLDER|DIR))\b")]
    private static partial Regex RootCommand();
}
