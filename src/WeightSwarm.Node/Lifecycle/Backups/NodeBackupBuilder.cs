using Google.Protobuf;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Backups;

/// <summary>
/// Collects a node's keys, network and settings, whether or not its daemon runs. It reads the state folder directly,
/// so that the control socket never gives access to a key.
/// </summary>
public sealed class NodeBackupBuilder(string stateFolder, TimeProvider time, Action<string> warn)
{
    // The .torrents of a terabyte take about 50 MB, and the whole backup is built in memory.
    private const long MaxMetadataBytes = 64 << 20;

    /// <summary>Builds the backup that will be written to <paramref name="file"/>, which only errors name.</summary>
    /// <exception cref="CommandException">This user may not read the keys.</exception>
    /// <exception cref="DaemonSetupException">A key is missing or invalid.</exception>
    public BackupFile Build(string file)
    {
        var own = Path.Combine(stateFolder, StateFolder.NodeKeyName);
        if (FileAccessCheck.IsReadDenied(own))
            throw new CommandException(
                ErrorCode.PermissionDenied,
                $"only the daemon's user can read its keys: `sudo weightswarm keys backup {ShellQuoting.Quote(file)}`");
        List<BackedUpKey> keys = [ReadKey(own), .. Directory.GetFiles(stateFolder, "founder-*.key").Select(ReadKey)];
        // SQLite creates files beside the database, and the daemon's user must not make root read anything else.
        using var user = UnixUserImpersonation.Become(FileOwner.FindWriter(own));
        try
        {
            return new BackupFile(keys, CollectNode());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NodeStoreException)
        {
            warn($"the backup has only the keys, because {e.Message.TrimEnd('.')}. See `weightswarm doctor`, and " +
                "then make another backup");
            return new BackupFile(keys, Node: null);
        }
    }

    internal static BackedUpKey ReadKey(string path)
    {
        using var key = NodeKey.Load(path);
        return new(key.Id, key.Use(secret => secret.ExportPkcs8PrivateKeyPem()));
    }

    private V1.NodeBackup CollectNode()
    {
        var backup = new V1.NodeBackup { CreatedMs = time.GetUtcNow().ToUnixTimeMilliseconds() };
        // The state folder's disk may be full or failing, but root's temporary folder may be closed to this user.
        var parent = FileAccessCheck.IsWriteDenied(Path.GetTempPath()) ? stateFolder : Path.GetTempPath();
        var scratch = Path.Combine(parent, $"weightswarm-backup-{Guid.NewGuid():N}");
        Directory.CreateDirectory(scratch, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        try
        {
            var copy = Path.Combine(scratch, NodeStore.DatabaseName);
            PortableDatabase.Copy(Path.Combine(stateFolder, NodeStore.DatabaseName), copy);
            using (var store = NodeStore.Open(scratch, time))
            {
                CollectFolders(store, backup);
                CollectMetadata(store, backup);
            }
            PortableDatabase.Reduce(copy);
            backup.Database = ByteString.CopyFrom(File.ReadAllBytes(copy));
        }
        finally
        {
            ScratchFiles.DeleteFolder(scratch);
        }
        BackedUpFiles.Collect(stateFolder, backup);
        return backup;
    }

    private void CollectFolders(NodeStore store, V1.NodeBackup backup)
    {
        var defaultPath = DonationStructure.GetDefaultPath(stateFolder);
        var donations = store.Donations.List().Where(donation => !donation.Returning).ToList();
        // A node that has not run since its restore knows no more than that backup did.
        if (!store.Values.DonationsRestored.Get())
            store.Values.BackedUpQuotas.Save(donations.ToDictionary(one => one.Id, one => one.QuotaBytes));
        foreach (var donation in donations)
            backup.Donations[donation.Path == defaultPath ? "" : donation.Path] = donation.QuotaBytes;
        backup.OwnFolders.AddRange(store.Models.List().Where(local => local.InPlace).Select(local =>
            ModelSymlinkFolders.FindTargetFolder(local.Key.Folder, local.Files.Select(file => file.Path))
            ?? local.Key.Folder).Distinct());
        backup.SiteFolder = store.Values.KeptSite.Get()?.Request?.Folder ?? "";
    }

    /// <summary>
    /// Adds the manifests, .torrents and commit proofs that would die with the system disk. Without them, a node that
    /// has no peers could neither verify its owner's files nor fetch a model from its origin again.
    /// </summary>
    private void CollectMetadata(NodeStore store, V1.NodeBackup backup)
    {
        var defaultPath = DonationStructure.GetDefaultPath(stateFolder);
        var entries = store.Models.List().Where(local => local.InPlace || Paths.IsWithin(local.Key.Folder, defaultPath))
            .OrderByDescending(local => local.InPlace).Select(local => local.Key.Model).Distinct()
            .Select(store.Entries.Get).OfType<Core.Content.Models.CatalogueEntry>();
        var totalBytes = 0L;
        List<string> omitted = [];
        foreach (var entry in entries)
        {
            if (totalBytes + entry.MetainfoBytes > MaxMetadataBytes)
            {
                omitted.Add(entry.Model);
                continue;
            }
            foreach (var hash in new[] { entry.ManifestHash, entry.MetainfoHash, entry.ProofHash }.OfType<Hash256>())
                Copy(hash, MaxMetadataBytes);
        }
        // Attached commits come last, because the weights are useless without the hashes above.
        foreach (var entry in entries.Where(entry => !entry.Attachments.IsEmpty))
        {
            if (!CopyCommits(entry, isHistory: false))
                warn($"the backup lacks the small files of some later commits of {entry.Model}");
        }
        if (entries.Count(entry => !CopyCommits(entry, isHistory: true)) is > 0 and var count)
            warn($"the backup lacks the small files of some earlier commits of {Plural.Format(count, "model")}");
        if (omitted.Count > 0)
            warn($"the backup has no room for the hashes of {Plural.Format(omitted.Count, "model")}, such as " +
                $"{omitted[0]}. After a restore, they come from other nodes, or you must add those models again");

        // Returns whether the backup has them all.
        bool CopyCommits(Core.Content.Models.CatalogueEntry entry, bool isHistory)
        {
            var commits = entry.Attachments.RemoveAll(one => one.IsHistory != isHistory);
            if (commits.IsEmpty) return true;
            var attached = commits.Reverse().SelectMany(one => store.Content.Attachments.List(entry, one));
            foreach (var hash in attached.Select(content => content.Hash).Prepend(entry.ManifestHash).Distinct())
                if (Copy(hash, Math.Max(0, MaxMetadataBytes - totalBytes)) is { } bytes)
                    store.Content.Put(bytes);
            return store.Content.Attachments.CountMissing(entry with { Attachments = commits }) == 0;
        }

        byte[]? Copy(Hash256 hash, long maxBytes)
        {
            var name = ContentAddressedStore.GetRelativePath(hash);
            var bytes = BoundedFileReader.TryRead(Path.Combine(stateFolder, name), maxBytes);
            if (bytes is not null && backup.Files.TryAdd(name, ByteString.CopyFrom(bytes))) totalBytes += bytes.Length;
            return bytes;
        }
    }
}
