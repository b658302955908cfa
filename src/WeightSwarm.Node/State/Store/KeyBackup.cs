using System.Security.Cryptography;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Copies a node's keys to and from one file: a header line with their number, then the node's key and any founder's
/// keys in PEM. It works on the state folder directly, so that the control socket never gives access to a key.
/// </summary>
public static class KeyBackup
{
    private const string Header = "WeightSwarm keys: ", NodeKeyName = "node.key";
    private const int MaxChars = 1 << 20;

    /// <summary>
    /// Writes a new file with mode 0600, for <paramref name="owner"/> if given. Returns the ids of the keys, the node's
    /// first.
    /// </summary>
    /// <exception cref="CommandException">The file exists, or this user may not read the keys.</exception>
    /// <exception cref="DaemonSetupException">A key is missing or invalid.</exception>
    public static IReadOnlyList<NodeId> Write(string stateFolder, string file, uint? owner = null)
    {
        if (FileMetadata.Read(file) is not null)
            throw new CommandException(
                CommandExitCode.Refused, ErrorCode.Exists, $"{file} exists: choose another name");
        var own = Path.Combine(stateFolder, NodeKeyName);
        if (FileAccessCheck.IsReadDenied(own))
            throw new CommandException(
                CommandExitCode.Refused, ErrorCode.PermissionDenied,
                $"only the daemon's user can read its keys: `sudo weightswarm keys backup {ShellQuoting.Quote(file)}`");
        List<(NodeId Id, string Pem)> keys =
            [Read(own), .. Directory.GetFiles(stateFolder, "founder-*.key").Select(Read)];
        Save(file, $"{Header}{keys.Count}\n{string.Join('\n', keys.Select(key => key.Pem))}", owner);
        return keys.ConvertAll(key => key.Id);
    }

    /// <summary>
    /// Installs the keys of a backup, and returns their ids. With <paramref name="replace"/>, a different node key is
    /// renamed; no key is ever deleted.
    /// </summary>
    /// <exception cref="CommandException">The backup is invalid, or the node has another key.</exception>
    /// <exception cref="DaemonSetupException">The daemon is running, or its folder is not writable.</exception>
    public static IReadOnlyList<NodeId> Restore(string stateFolder, string file, bool replace)
    {
        var keys = Parse(BoundedFileReader.ReadText(file, MaxChars, mayWait: true) ?? "");
        if (keys.Count == 0)
            throw CommandException.Usage(
                ErrorCode.BadBackup,
                $"{file} is damaged, or is not a file from `weightswarm keys backup`: use another copy");
        var own = Path.Combine(stateFolder, NodeKeyName);
        var writer = FileOwner.FindWriter(SymlinkPathResolver.FindNearestExisting(stateFolder));
        return UnixUserImpersonation.Run(writer, () =>
        {
            using var state = StateFolder.Acquire(stateFolder);
            if (!replace && File.Exists(own) && !IsInstalled(own, keys[0].Pem))
                throw new CommandException(
                    CommandExitCode.Refused, ErrorCode.HasKey,
                    "this node has another key, to which any donated folders belong. If it is a new installation, " +
                    $"run `weightswarm keys restore {ShellQuoting.Quote(file)} --replace`");
            foreach (var (index, (id, pem)) in keys.Index())
            {
                var path = index == 0 ? own : state.GetFounderKeyPath(new NetworkId(id.Hash));
                if (IsInstalled(path, pem)) continue;
                if (File.Exists(path)) File.Move(path, Path.Combine(stateFolder, $"replaced-{Guid.NewGuid():N}.key"));
                Save(path, pem);
            }
            return keys.ConvertAll(key => key.Id);
        });
    }

    /// <summary>Returns the keys in a backup; none if any is damaged or missing.</summary>
    internal static List<(NodeId Id, string Pem)> Parse(string text)
    {
        List<(NodeId, string)> keys = [];
        try
        {
            for (var rest = text.AsSpan(); PemEncoding.TryFind(rest, out var pem); rest = rest[pem.Location.End..])
            {
                using var key = ECDsa.Create();
                key.ImportFromPem(rest[pem.Location]);
                keys.Add((NodeId.FromPublicKey(key.ExportSubjectPublicKeyInfo()), key.ExportPkcs8PrivateKeyPem()));
            }
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or PlatformNotSupportedException)
        {
            return [];
        }
        return text.Split('\n', 2)[0].TrimEnd() == $"{Header}{keys.Count}" ? keys : [];
    }

    private static (NodeId Id, string Pem) Read(string path)
    {
        using var key = NodeKey.Load(path);
        return (key.Id, key.Use(secret => secret.ExportPkcs8PrivateKeyPem()));
    }

    private static bool IsInstalled(string path, string pem) =>
        BoundedFileReader.HasContent(path, Encoding.ASCII.GetBytes(pem + "\n"));

    private static void Save(string path, string text, uint? owner = null) => AtomicFile.Write(
        path, Encoding.ASCII.GetBytes(text + "\n"), UnixFileMode.UserRead | UnixFileMode.UserWrite, replace: false,
        file =>
        {
            // This fails on FAT, whose owner is a mount option.
            if (owner is { } user) _ = LinuxFileSyscalls.ChangeOwner(file, user, FileOwner.SameGroup);
        });
}
