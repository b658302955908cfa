using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Backups;

/// <summary>
/// Passes a founder's key to another node. The file has a header line and that key in PEM. The header differs from a
/// <see cref="BackupFile"/>'s, so that no version takes the key for a node's.
/// </summary>
public static class FounderKeyFile
{
    private const string Header = "WeightSwarm founder's key";
    private const int MaxBytes = 64 << 10;

    /// <summary>Returns null unless the text is an intact file of this kind.</summary>
    public static BackedUpKey? Parse(string text) => text.StartsWith(Header, StringComparison.Ordinal)
        ? BackupFile.Parse($"{BackupFile.Header}1{text[Header.Length..]}")?.Keys[0] : null;

    /// <summary>Writes the key of the node's network to a private file, for <paramref name="owner"/> if set.</summary>
    /// <exception cref="CommandException">The node lacks that key, or something else is at the path.</exception>
    /// <exception cref="DaemonSetupException">The key is invalid.</exception>
    public static BackedUpKey Export(string stateFolder, string path, uint? owner)
    {
        BackedUpKey key;
        using (BecomeDaemonUser(stateFolder, $"backup {ShellQuoting.Quote(path)} --founder"))
        {
            var stored = StateFolder.GetFounderKeyPath(stateFolder, ReadNetwork(stateFolder));
            if (!File.Exists(stored))
                throw new CommandException(
                    ErrorCode.NoFounder,
                    "this node does not hold the founder's key of its network: run this on the founder's node");
            key = NodeBackupBuilder.ReadKey(stored);
        }
        var exists = FileMetadata.Read(path) is not null;
        if (exists && Parse(Encoding.ASCII.GetString(BoundedFileReader.TryRead(path, MaxBytes) ?? [])) != key)
            throw new CommandException(
                ErrorCode.Exists, $"{path} exists and was kept, because it has other contents: choose another name");
        BackupFile.WritePrivate(path, $"{Header}\n{key.Pem}\n", owner, replace: exists);
        return key;
    }

    /// <summary>
    /// Stores the key where the daemon, running or not, finds it once it has caught up. Returns false if the node
    /// already signs with it.
    /// </summary>
    /// <exception cref="CommandException">The node is not in the key's network. Nothing has changed.</exception>
    public static bool Import(string stateFolder, BackedUpKey key, string path)
    {
        using var user = BecomeDaemonUser(stateFolder, $"restore {ShellQuoting.Quote(path)}");
        var network = ReadNetwork(stateFolder);
        if (network.Hash != key.Id.Hash)
            throw new CommandException(
                ErrorCode.HasNetwork,
                $"{path} has the founder's key of another network: restore it on a node of that network, or first " +
                "run `weightswarm network join INVITE`");
        var pem = $"{key.Pem}\n";
        var inUse = StateFolder.GetFounderKeyPath(stateFolder, network);
        if (BoundedFileReader.HasContent(inUse, Encoding.ASCII.GetBytes(pem))) return false;
        BackupFile.WritePrivate(StateFolder.GetImportedKeyPath(stateFolder, network), pem, owner: null, replace: true);
        return true;
    }

    /// <summary>Returns the id of the node that a state folder belongs to.</summary>
    /// <exception cref="DaemonSetupException">The node's key is missing or invalid.</exception>
    public static NodeId ReadNodeId(string stateFolder) =>
        NodeBackupBuilder.ReadKey(Path.Combine(stateFolder, StateFolder.NodeKeyName)).Id;

    private static IDisposable? BecomeDaemonUser(string stateFolder, string command)
    {
        var own = Path.Combine(stateFolder, StateFolder.NodeKeyName);
        if (FileAccessCheck.IsReadDenied(own))
            throw new CommandException(
                ErrorCode.PermissionDenied,
                $"only the daemon's user can access its keys: `sudo weightswarm keys {command}`");
        if (!File.Exists(own)) throw CreateNoNetworkError();
        return UnixUserImpersonation.Become(FileOwner.FindWriter(own));
    }

    private static NetworkId ReadNetwork(string stateFolder) =>
        PortableDatabase.ReadNetwork(Path.Combine(stateFolder, NodeStore.DatabaseName)) ?? throw CreateNoNetworkError();

    private static CommandException CreateNoNetworkError() => new(
        ErrorCode.NoNetwork,
        "a founder's key passes only between nodes of its network, and this node is in none: first run " +
        "`weightswarm network join INVITE`");
}
