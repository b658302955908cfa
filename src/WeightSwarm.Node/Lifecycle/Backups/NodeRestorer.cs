using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Lifecycle.Backups;

/// <summary>The result of a restore. The name and the network's name are empty if there is none.</summary>
/// <remarks><c>KeptDatabase</c> is whether only the settings were replaced.</remarks>
public sealed record RestoredNode(string Name, string Network, IReadOnlyList<Donation> Donations, bool KeptDatabase);

/// <summary>
/// Rebuilds a node from a backup while its daemon is stopped. Whatever it replaces is renamed, never deleted. The
/// node's key is installed last, so an interrupted restore can be repeated.
/// </summary>
public sealed class NodeRestorer(string stateFolder, BackupFile backup, TimeProvider time)
{
    private const UnixFileMode Mode0600 = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _replaced = $"replaced-{Guid.NewGuid():N}";

    /// <summary>Whether the state folder has a key other than the backup's.</summary>
    public bool HasOtherKey => File.Exists(KeyPath) && !IsInstalled(KeyPath, backup.Keys[0]);

    /// <summary>Whether the state folder has a database that this node has used.</summary>
    public bool HasOwnDatabase => new[] { DatabasePath, DatabasePath + CorruptDatabaseRecovery.CopySuffix }.Any(
        path => PortableDatabase.IsUsedBy(path, backup.NodeId, IsInstalled(KeyPath, backup.Keys[0])));

    private string KeyPath => Path.Combine(stateFolder, StateFolder.NodeKeyName);

    private string DatabasePath => Path.Combine(stateFolder, NodeStore.DatabaseName);

    /// <summary>
    /// Replaces the settings with the backup's. Also replaces the network and the catalogue, unless the node's own
    /// database has all that the backup knows of them.
    /// </summary>
    /// <param name="node">The backup's own <see cref="BackupFile.Node"/>.</param>
    /// <param name="donations">The quota in bytes of each surviving folder that is to be used again.</param>
    /// <exception cref="IOException">A write failed, or the backup is from a newer version.</exception>
    public RestoredNode InstallState(V1.NodeBackup node, IEnumerable<(SurvivingDonation Folder, long Quota)> donations)
    {
        var draft = WriteDraft(node);
        var known = HasOwnDatabase ? SaveOwnDatabase() : null;
        var isKept = known is not null && PortableDatabase.TryReplaceSettings(DatabasePath, draft);
        SupersededLimits.Delete(stateFolder);
        if (isKept)
        {
            SetAside(BackedUpFiles.Settings);
            BackedUpFiles.InstallSettings(stateFolder, node);
        }
        else ReplaceState(node, draft);
        ScratchFiles.DeleteFolder(Path.GetDirectoryName(draft)!);

        using var store = NodeStore.Open(stateFolder, time);
        // An intact database lacks no donation, but the configuration file is now as old as the backup.
        if (isKept && !store.Values.DonationsRestored.Get()) store.Values.BackedUpQuotas.Save([]);
        store.Values.DonationsRestored.Save(true);
        if (!isKept)
        {
            long? withoutNetworkMs = store.Membership.Get() is null ? node.CreatedMs : null;
            store.Membership.MarkRestored(store.Membership.RestoredAsOfMs ?? withoutNetworkMs);
            store.Values.CaughtUpAfterRestore.Save(0);
            foreach (var donation in known ?? []) store.Donations.Save(donation);
        }
        foreach (var (folder, quota) in donations)
            if (known?.Any(old => old.Id == folder.Marker.Donation || old.Path == folder.Path) != true)
                store.Donations.Save(CreateDonation(folder.Marker.Donation, folder.Path, quota));
        if (node.Donations.TryGetValue("", out var defaultQuota)) RecreateDefaultFolder(store, defaultQuota);
        return new RestoredNode(store.Values.Name.Get() ?? "", ReadNetworkName(store), store.Donations.List(), isKept);
    }

    /// <summary>Lets a node whose backup has only keys take its network and quotas from its donated disks.</summary>
    public void ExpectNetworkFromDisks()
    {
        using var store = NodeStore.Open(stateFolder, time);
        if (store.Membership.Get() is null) store.Membership.MarkRestored(asOfMs: 0);
        store.Values.DonationsRestored.Save(true);
        store.Values.CaughtUpAfterRestore.Save(0);
    }

    /// <summary>Installs the founder's keys, and then the node's.</summary>
    public void InstallKeys(StateFolder state)
    {
        foreach (var key in backup.Keys.Skip(1)) Install(state.GetFounderKeyPath(new NetworkId(key.Id.Hash)), key);
        Install(KeyPath, backup.Keys[0]);
    }

    /// <summary>Writes the backup's database to a scratch folder, migrates it, and returns its path.</summary>
    private string WriteDraft(V1.NodeBackup node)
    {
        var folder = Path.Combine(stateFolder, "restoring");
        if (Directory.Exists(folder)) ScratchFiles.DeleteFolder(folder);
        Directory.CreateDirectory(folder, Mode0600 | UnixFileMode.UserExecute);
        var draft = Path.Combine(folder, NodeStore.DatabaseName);
        AtomicFile.Write(draft, node.Database.Span, Mode0600 | UnixFileMode.GroupRead, replace: false);
        DatabaseIntegrityCheck.CheckAndGetVersion(draft);
        NodeStore.Open(folder, time).Dispose();
        return draft;
    }

    /// <summary>Migrates the node's database, sets a copy aside, and returns its donations.</summary>
    private IReadOnlyList<Donation> SaveOwnDatabase()
    {
        using var store = NodeStore.Open(stateFolder, time);
        var aside = Path.Combine(stateFolder, _replaced);
        Directory.CreateDirectory(aside, Mode0600 | UnixFileMode.UserExecute);
        PortableDatabase.Copy(DatabasePath, Path.Combine(aside, "before-restore.db"));
        return store.Donations.List();
    }

    private void ReplaceState(V1.NodeBackup node, string draft)
    {
        SetAside(StateFolder.ListDatabaseFiles(stateFolder).Select(path => Path.GetFileName(path)));
        SetAside(["jobs", .. BackedUpFiles.Names]);
        BackedUpFiles.Install(stateFolder, node);
        File.Move(draft, DatabasePath);
    }

    private void Install(string path, BackedUpKey key)
    {
        if (IsInstalled(path, key)) return;
        if (File.Exists(path)) File.Move(path, Path.Combine(stateFolder, $"replaced-{Guid.NewGuid():N}.key"));
        AtomicFile.Write(path, Encoding.ASCII.GetBytes(key.Pem + "\n"), Mode0600, replace: false);
    }

    private static bool IsInstalled(string path, BackedUpKey key) =>
        BoundedFileReader.HasContent(path, Encoding.ASCII.GetBytes(key.Pem + "\n"));

    private void SetAside(IEnumerable<string> names)
    {
        var folder = Path.Combine(stateFolder, _replaced);
        foreach (var name in names.Where(name => Path.Exists(Path.Combine(stateFolder, name))))
        {
            Directory.CreateDirectory(folder, Mode0600 | UnixFileMode.UserExecute);
            Directory.Move(Path.Combine(stateFolder, name), Path.Combine(folder, name));
        }
    }

    // The default folder was on the lost disk. If a folder is there now, it has survived or is another node's.
    private void RecreateDefaultFolder(NodeStore store, long quota)
    {
        var path = DonationStructure.GetDefaultPath(stateFolder);
        if (DonationStructure.IsDonation(path) || store.Donations.List().Any(known => known.Path == path)) return;
        DiskFiles.CreateFolder(path);
        var donation = CreateDonation(Guid.NewGuid(), path, quota);
        if (DonationSetup.Create(donation, backup.NodeId, new LinuxVolumeInspector()) is null)
            store.Donations.Save(donation);
    }

    private Donation CreateDonation(Guid id, string path, long quota)
    {
        // Outside its sandbox, the service's user may be unable to enter a home folder.
        var volume = SymlinkPathResolver.ListParents(path).Prepend(path)
            .Select(new LinuxVolumeInspector().GetVolume).FirstOrDefault(found => found is not null);
        return new(id, path, quota, volume?.ReserveBytes ?? 0, time.GetUtcNow().ToUnixTimeMilliseconds(), false);
    }

    private static string ReadNetworkName(NodeStore store)
    {
        if (store.Membership.Get() is not { } membership) return "";
        return RecordEnvelopeCodec.Read(membership.Charter, membership.Network) is { } charter
            ? RecordBodyCodec.MapCharter(charter).Name : "whose rules have not arrived yet";
    }
}
