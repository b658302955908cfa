using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Lifecycle.Backups;

public sealed class NodeRestorerTests : IDisposable
{
    private const long CreatedMs = 1234;

    private readonly TempFolder _old = new(), _new = new();

    public void Dispose()
    {
        _old.Dispose();
        _new.Dispose();
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, CreatedMs)]
    public void Network_YieldsToALaterDisk_UntilTheOwnerChooses(bool hadNetwork, long? asOfMs)
    {
        using (var old = StoreFiles.Open(_old))
        {
            old.Membership.Replace(new NetworkMembershipChange(TestRecords.Network));
            old.Membership.SetConfigured(TestRecords.Network);
            if (!hadNetwork) old.Membership.Replace(new NetworkMembershipChange(Network: null));
        }
        BackUpAndRestore();

        using var store = StoreFiles.Open(_new);
        Assert.True(store.Membership.IsRestored);
        Assert.True(store.Membership.IsConfigured(TestRecords.Network));
        Assert.Equal(asOfMs, store.Membership.RestoredAsOfMs);

        store.Membership.Replace(new NetworkMembershipChange(TestRecords.Network));
        Assert.False(store.Membership.IsRestored);
        Assert.Null(store.Membership.RestoredAsOfMs);
    }

    [Fact]
    public void SupersededLimits_AndAnImportedKey_ComeBack()
    {
        StoreFiles.Open(_old).Dispose();
        string[] names = [SupersededLimits.FileName, StateFolder.GetImportedKeyPath("", TestRecords.Network)];
        foreach (var name in names) File.WriteAllText(_old.At(name), name);
        BackUpAndRestore();

        foreach (var name in names)
        {
            Assert.Equal(name, File.ReadAllText(_new.At(name)));
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_new.At(name)));
        }
    }

    [Fact]
    public void FilesFetchedForCaches_AreBackedUpOnlyUpToALimit()
    {
        Directory.CreateDirectory(_old.At("adopted", "a"));
        File.WriteAllText(_old.At("adopted", "a", "README.md"), "card");
        using (var video = File.Create(_old.At("adopted", "a", "demo.mp4"))) video.SetLength(40 << 20);
        var backup = new V1.NodeBackup();

        BackedUpFiles.Collect(_old.Root, backup);

        Assert.Equal("adopted/a/README.md", Assert.Single(backup.Files.Keys));
    }

    [Fact]
    public void IntactNode_KeepsItsOwnUnsharedModels()
    {
        var (earlier, later) = (Hash256.Compute("earlier"u8), Hash256.Compute("later"u8));
        using (var old = StoreFiles.Open(_old)) old.Unshared.AddWithLocalRule(earlier);
        using (var intact = StoreFiles.Open(_new)) intact.Unshared.AddWithLocalRule(later);

        Assert.True(
            PortableDatabase.TryReplaceSettings(StoreFiles.GetDatabasePath(_new), StoreFiles.GetDatabasePath(_old)));
        using var store = StoreFiles.Open(_new);
        Assert.Equal(later, Assert.Single(store.Unshared.List()));
    }

    private void BackUpAndRestore()
    {
        var database = StoreFiles.GetDatabasePath(_old);
        PortableDatabase.Reduce(database);
        var node = new V1.NodeBackup
        {
            CreatedMs = CreatedMs,
            Database = ByteString.CopyFrom(File.ReadAllBytes(database)),
        };
        BackedUpFiles.Collect(_old.Root, node);
        var backup = new BackupFile([new BackedUpKey(TestRecords.Bob.Id, "key")], node);
        new NodeRestorer(_new.Root, backup, StoreFiles.Time).InstallState(node, []);
    }
}
