using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Lifecycle.Backups;

/// <summary>
/// Remembers which keys have been backed up, and notes a founder's key that has not. The list is a file in the state
/// folder, because backups are made without the daemon.
/// </summary>
public sealed class BackedUpKeyList(StateFolder state, NetworkMembershipService network) : IDiagnosticSource
{
    private const string FileName = "backed-up-keys";

    /// <summary>Adds the keys of a backup that has been written or restored.</summary>
    public static void Add(string stateFolder, IEnumerable<BackedUpKey> keys)
    {
        var path = Path.Combine(stateFolder, FileName);
        try
        {
            using var user = UnixUserImpersonation.Become(
                FileOwner.FindWriter(Path.Combine(stateFolder, StateFolder.NodeKeyName)));
            var lines = BoundedFileReader.ReadLines(path).Union(keys.Select(key => $"{key.Id.Hash}"));
            AtomicFile.Write(
                path, Encoding.ASCII.GetBytes(string.Join('\n', lines)), UnixFileMode.UserRead | UnixFileMode.UserWrite,
                replace: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A backup matters most when the state folder's disk is failing. The note then stays.
        }
    }

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (!network.IsFounder || network.Network is not { } id) yield break;
        if (BoundedFileReader.ReadLines(Path.Combine(state.FolderPath, FileName)).Contains($"{id.Hash}")) yield break;
        var sudo = state.FolderPath == StateFolder.SystemPath ? "sudo " : "";
        yield return new Diagnostic(
            DiagnosticKinds.NoBackup, "", "The founder's key, which alone can change the network, has no known backup",
            ContainerEnvironment.IsCurrent
                ? $"Run `{ContainerEnvironment.BackupCommand}` on the host, and move the file to another machine"
                : $"Save it on a removable disk: `{sudo}weightswarm keys backup FOLDER`");
    }
}
