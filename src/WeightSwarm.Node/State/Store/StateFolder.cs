using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Store;

/// <summary>The state folder of a running daemon, held by an exclusive lock until disposed.</summary>
public sealed class StateFolder : IDisposable
{
    /// <summary>The system service's state folder.</summary>
    public const string SystemPath = "/var/lib/weightswarm";

    /// <summary>The user and group that own the system service's state.</summary>
    public const string SystemUser = "weightswarm";

    /// <summary>Maximum bytes in a Unix socket path (sockaddr_un holds 108, including the terminator).</summary>
    public const int MaxSocketPathBytes = 107;

    internal const string NodeKeyName = "node.key";

    private const string FounderPrefix = "founder-";
    private const UnixFileMode Mode0750 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute |
        UnixFileMode.GroupRead | UnixFileMode.GroupExecute;

    private readonly FileStream _lock;

    private StateFolder(string path, FileStream held) => (FolderPath, _lock) = (path, held);

    /// <summary>Absolute path of the folder.</summary>
    public string FolderPath { get; }
    /// <summary>Path of the node's private key.</summary>
    public string NodeKeyPath => Path.Combine(FolderPath, NodeKeyName);
    /// <summary>Path of the secret that signs the local dashboard's cookies.</summary>
    public string WebKeyPath => Path.Combine(FolderPath, "web.key");

    /// <summary>Path of the socket that the CLI connects to.</summary>
    public string ControlSocketPath => Path.Combine(FolderPath, "control.sock");

    /// <summary>
    /// Returns the path of the founder's private key for a network that this node created. The name contains a hash
    /// of the network's id, because the id may be secret and messages name the file. Older versions used the id itself.
    /// </summary>
    public string GetFounderKeyPath(NetworkId network) => GetFounderKeyPath(FolderPath, network);

    internal static string GetFounderKeyPath(string folder, NetworkId network)
    {
        var plain = Path.Combine(folder, $"{FounderPrefix}{network}.key");
        return File.Exists(plain) ? plain : GetHashedPath(folder, network);
    }

    /// <summary>Returns the path of an imported founder's key that may not sign yet. No signer reads it.</summary>
    internal static string GetImportedKeyPath(string folder, NetworkId network) =>
        GetHashedPath(folder, network, "imported-");

    /// <summary>Lists the founder's keys of all the networks that this node created, even if it left them.</summary>
    internal string[] ListFounderKeys() => Directory.GetFiles(FolderPath, $"{FounderPrefix}*.key");

    /// <summary>Lists the database with its WAL, backup and damaged copies.</summary>
    internal static string[] ListDatabaseFiles(string folder) =>
        Directory.GetFiles(folder, NodeStore.DatabaseName + "*");

    /// <summary>Lists the founder's keys whose names reveal their network's id.</summary>
    internal static IEnumerable<(string Path, NetworkId Network)> ListRevealingKeys(string folder)
    {
        foreach (var key in Directory.GetFiles(folder, $"{FounderPrefix}*.key"))
            if (NetworkId.TryParse(Path.GetFileNameWithoutExtension(key)[FounderPrefix.Length..], out var network))
                yield return (key, network);
    }

    /// <summary>
    /// Returns the default state folder: /var/lib/weightswarm for root, otherwise $XDG_STATE_HOME/weightswarm or
    /// ~/.local/state/weightswarm.
    /// </summary>
    /// <exception cref="DaemonSetupException">There is no home folder.</exception>
    public static string GetDefaultPath(bool isRoot, Func<string, string?> environment)
    {
        if (isRoot) return SystemPath;
        // The XDG base directory specification requires relative paths to be ignored.
        if (environment("XDG_STATE_HOME") is { } state && Path.IsPathRooted(state))
            return Path.Combine(state, "weightswarm");
        if (environment("HOME") is { Length: > 0 } home) return Path.Combine(home, ".local", "state", "weightswarm");
        throw new DaemonSetupException(
            "HOME is not set, so there is no default state folder: specify one with --state DIR");
    }

    /// <summary>Returns the control socket path for the state folder at <paramref name="path"/>.</summary>
    /// <exception cref="DaemonSetupException">The path is too long for a Unix socket.</exception>
    public static string GetControlSocketPath(string path)
    {
        var socket = Path.Combine(Path.GetFullPath(path), "control.sock");
        var bytes = Encoding.UTF8.GetByteCount(socket);
        if (bytes <= MaxSocketPathBytes) return socket;
        throw new DaemonSetupException(string.Create(
            CultureInfo.InvariantCulture,
            $"the control socket {socket} has a path of {bytes} bytes, and Linux allows {MaxSocketPathBytes}: ") +
            "choose a shorter state folder with --state DIR, or a short symbolic link to it");
    }

    /// <summary>Creates the folder (mode 0750) if necessary, locks it and closes it to other users.</summary>
    /// <exception cref="DaemonSetupException">Another daemon is using the folder, it is not writable, or its path is
    /// too long.</exception>
    public static StateFolder Acquire(string path)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        _ = GetControlSocketPath(full);
        try
        {
            if (!Directory.Exists(full)) Directory.CreateDirectory(full, Mode0750);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new DaemonSetupException($"the state folder {full} cannot be created: {Explain(e, full, full)}", e);
        }
        var state = new StateFolder(full, AcquireLock(full));
        state.CloseToOthers();
        return state;
    }

    /// <summary>Removes an earlier daemon's control socket. The lock guarantees that nothing listens on it.</summary>
    /// <exception cref="DaemonSetupException">The path exists and is not a socket.</exception>
    public void RemoveStaleControlSocket()
    {
        if (FileMetadata.Read(ControlSocketPath) is not { } metadata) return;
        if (metadata.Kind != FileKind.Socket)
            throw new DaemonSetupException(
                $"{ControlSocketPath} is not a socket: move it away so that the daemon can create one there");
        File.Delete(ControlSocketPath);
    }

    /// <summary>
    /// Releases the lock. The lock file stays, because otherwise two daemons could lock different files.
    /// </summary>
    public void Dispose() => _lock.Dispose();

    private static string GetHashedPath(string folder, NetworkId network, string start = FounderPrefix) => Path.Combine(
        folder, $"{start}{Hash256.Compute(Encoding.ASCII.GetBytes(FounderPrefix + network)).ToString()[..16]}.key");

    // The folder itself stays open if it belongs to another user, as a container's volume or a NAS share does.
    private void CloseToOthers()
    {
        try
        {
            SecretFiles.Close(Posix.RealPath(FolderPath));
            foreach (var file in ListDatabaseFiles(FolderPath)) SecretFiles.Close(file);
            // Whoever has read this key could sign in, and a new one costs nothing.
            if (SecretFiles.IsShared(WebKeyPath)) File.Delete(WebKeyPath);
            foreach (var file in Directory.GetFiles(FolderPath))
                if (Path.GetExtension(file) is ".key" or ".hash")
                    SecretFiles.Close(file, ownerOnly: true);
            foreach (var (key, network) in ListRevealingKeys(FolderPath))
                File.Move(key, GetHashedPath(FolderPath, network));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The node can still preserve its models, and `doctor` reports what stays readable.
        }
    }

    private static FileStream AcquireLock(string folder)
    {
        var path = Path.Combine(folder, "daemon.lock");
        try
        {
            // FileShare.None is flock(LOCK_EX), which the kernel releases however the process ends.
            var held = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            WritePid(held);
            return held;
        }
        catch (UnauthorizedAccessException e)
        {
            throw new DaemonSetupException(
                $"the state folder {folder} cannot be written: {Explain(e, folder, path)}", e);
        }
        catch (IOException e) when (FileMetadata.Read(path) is not null && IsHeld(e))
        {
            throw new DaemonSetupException($"a daemon already runs on {folder} (pid {ReadPid(path)})", e);
        }
        catch (IOException e)
        {
            throw new DaemonSetupException(
                $"the state folder {folder} cannot be locked: {Explain(e, folder, path)}", e);
        }
    }

    private static void WritePid(FileStream held)
    {
        var pid = Encoding.ASCII.GetBytes(Environment.ProcessId.ToString(CultureInfo.InvariantCulture) + "\n");
        try
        {
            // In place, because a full disk may not give back a block that truncation has freed.
            RandomAccess.Write(held.SafeFileHandle, pid, 0);
            held.SetLength(pid.Length);
        }
        catch (IOException e) when (Errno.Classify(e.HResult) == DiskError.Full)
        {
            // The lock holds without the pid, which only a second daemon's error message shows.
        }
    }

    /// <summary>Describes a failure to write a path in the folder, with a remedy if one is known.</summary>
    private static string Explain(Exception error, string folder, string path)
    {
        // Outside a container, another user's folder is probably another daemon's, which a chown would stop.
        var isOurs = ContainerEnvironment.IsCurrent
            || (Directory.Exists(folder) && FileOwner.GetUserId(folder) == FileOwner.CurrentUserId);
        var remedy = error.HResult == Errno.ReadOnly ? FileSystemIdentifier.FormatRemountHint(folder)
            : error is not UnauthorizedAccessException ? null
            : isOurs ? FileAccessCheck.SuggestFix(folder, path)
            : $"let user {FileOwner.CurrentUserId} write there, or choose another folder with --state DIR";
        return remedy is null ? error.Message : $"{error.Message.TrimEnd('.')}. To fix this: {remedy}";
    }

    private static bool IsHeld(IOException e) => e.HResult == 11; // EWOULDBLOCK of flock(2)

    private static string ReadPid(string path)
    {
        var pid = Encoding.ASCII.GetString(Posix.ReadUnlocked(path, 20)).Trim();
        return pid.Length == 0 ? "unknown" : pid;
    }
}
