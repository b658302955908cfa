using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Checks a state folder on disk without changing it. Works whether or not a daemon is running.</summary>
public static class StateFolderCheck
{
    private const string AclAdvice =
        ". If the volume forbids that, remove the other users from the folder's permissions on the NAS";

    /// <summary>Returns all problems with an existing folder, given by absolute path, and with its volume.</summary>
    /// <exception cref="UnauthorizedAccessException">The current user may not read the folder.</exception>
    /// <exception cref="IOException">The disk could not be queried.</exception>
    public static IEnumerable<Diagnostic> FindProblems(string folder)
    {
        var (_, free) = Posix.GetSpace(folder);
        if (StateDiskFault.Find(folder) is { } fault) yield return Describe(folder, fault);
        else if (free < StateDiskFault.LowBytes)
            yield return new Diagnostic(
                DiagnosticKinds.DiskFull, folder,
                $"The disk of the state folder {folder} has {ByteSize.Format(free)} " +
                $"free, and the node's database needs {ByteSize.Format(StateDiskFault.LowBytes)}",
                SentenceFormatter.Capitalise(StateDiskFault.SuggestFreeingSpace(folder)));
        if ((ContainerEnvironment.IsCurrent ? CheckAccess(folder) : CheckOwners(folder)) is { } wrongOwner)
            yield return wrongOwner;
        foreach (var key in Directory.EnumerateFiles(folder, "*.key"))
            if (SecretFiles.IsShared(key))
                yield return new Diagnostic(
                    DiagnosticKinds.KeyReadable, key,
                    $"Other users of this machine can read the key {key} and use it to impersonate this node",
                    $"Restrict access: `{ContainerEnvironment.Sudo}chmod 600 {ShellQuoting.Quote(key)}`{AclAdvice}");
        var open = StateFolder.ListDatabaseFiles(folder)
            .Where(file => SecretFiles.IsOpen(file) && SecretFiles.IsOpen(folder, UnixFileMode.OtherExecute))
            .Concat(SecretFiles.IsOpen(folder) && StateFolder.ListRevealingKeys(folder).Any() ? [folder] : []).ToList();
        if (open.Count > 0)
            yield return new Diagnostic(
                DiagnosticKinds.SecretsReadable, folder,
                $"Every user of this machine can read the network's id or the webhooks' addresses in {folder}",
                $"Restrict access: `{ContainerEnvironment.Sudo}chmod o-r " +
                $"{string.Join(' ', open.Select(ShellQuoting.Quote))}`{AclAdvice}");
    }

    internal static Diagnostic Describe(string folder, StateDiskFault fault)
    {
        var kind = fault.Kind switch
        {
            StateDiskFaultKind.Full => DiagnosticKinds.DiskFull,
            StateDiskFaultKind.ReadOnly => DiagnosticKinds.DiskReadOnly,
            _ => DiagnosticKinds.DiskFails,
        };
        return new Diagnostic(
            kind, folder, SentenceFormatter.Capitalise(fault.Cause), SentenceFormatter.Capitalise(fault.Remedy));
    }

    /// <summary>
    /// Reports the first path in the state folder that this process cannot write to. In a container, commands run as
    /// the daemon's user, so the result also applies to the daemon.
    /// </summary>
    private static Diagnostic? CheckAccess(string folder) =>
        ListOwnEntries(folder).Prepend(folder).FirstOrDefault(FileAccessCheck.IsWriteDenied) is not { } path ? null
            : new Diagnostic(
                DiagnosticKinds.WrongOwner, folder, $"The daemon cannot write to {path}",
                SentenceFormatter.Capitalise(FileAccessCheck.SuggestFix(folder, path)));

    private static Diagnostic? CheckOwners(string folder)
    {
        var reference = FindOwnerReference(folder);
        var owner = FileOwner.GetUserId(reference);
        var others = ListOwnEntries(folder).Where(path => IsOwnedByOtherUser(path, owner)).ToList();
        return others.Count == 0 ? null : new Diagnostic(
            DiagnosticKinds.WrongOwner, folder,
            $"The state folder {folder} contains files that belong to another " +
            "user, as happens after a start with sudo, so the daemon may be unable to write to them: " +
            $"{SentenceFormatter.JoinFirst([.. others.Select(path => Path.GetFileName(path))])}",
            $"Restore their ownership: `sudo chown -R --reference={ShellQuoting.Quote(reference)} " +
            $"{ShellQuoting.Quote(folder)}`");
    }

    /// <summary>
    /// Returns the path whose owner all state files should have; normally the state folder. If other users may write to
    /// that folder, as on a NAS share, returns the node's key file, which only its owner can read.
    /// </summary>
    private static string FindOwnerReference(string folder)
    {
        var key = Path.Combine(folder, "node.key");
        var isShared = (File.GetUnixFileMode(folder) & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) != 0;
        return isShared && File.Exists(key) && FileOwner.GetUserId(key) != 0 ? key : folder;
    }

    /// <summary>
    /// Lists the files and subfolders of the state folder that the daemon must be able to write. Skips the default
    /// donated folder (it may be a separate volume), the configuration file (the user writes it), and system folders
    /// such as a NAS's @eaDir and #recycle.
    /// </summary>
    private static IEnumerable<string> ListOwnEntries(string folder) => Directory.EnumerateFileSystemEntries(folder)
        .Where(path => Path.GetFileName(path)
            is not ("donation" or "lost+found" or DaemonConfigSources.FileName or ['@' or '#', ..]));

    private static bool IsOwnedByOtherUser(string path, uint owner)
    {
        try
        {
            return FileOwner.GetUserId(path) != owner;
        }
        catch (IOException)
        {
            // A running daemon may have just deleted the file.
            return false;
        }
    }
}
