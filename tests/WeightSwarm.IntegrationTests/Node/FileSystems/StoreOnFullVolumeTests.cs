using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>Stored data survives when the state folder's volume is full.</summary>
public sealed class StoreOnFullVolumeTests : IDisposable
{
    private readonly TmpfsVolume _volume = new(8 << 20);

    public void Dispose() => _volume.Dispose();

    [Fact]
    public void Write_VolumeFull_NamesTheFileAndLosesNothingOld()
    {
        using (var store = NodeStore.Open(_volume.Folder, TimeProvider.System))
        {
            store.Records.Upsert(CreateRecords(0, 100));
            var last = store.Sequence.Next(5_000_000);
            File.WriteAllBytes(_volume.At("filler"), new byte[5 << 20]);
            _volume.Fill();

            var error = Assert.Throws<NodeStoreException>(() => store.Records.Upsert(CreateRecords(100, 4_000)));
            Assert.Contains(_volume.At("weightswarm.db"), error.Message, StringComparison.Ordinal);
            Assert.Contains("free space", error.Message, StringComparison.Ordinal);
            Assert.Throws<IOException>(() => store.Content.Put(new byte[1 << 20]));
            Assert.Throws<NodeStoreException>(() => store.Sequence.Next(9_000_000));
            Assert.Equal(100, store.Records.Count());

            File.Delete(_volume.At("filler"));
            Assert.True(store.Sequence.Next(5_000_000) > last, "sequence numbers keep increasing after the failure");
            store.Records.Upsert(CreateRecords(100, 100));
            Assert.Empty(store.Content.List());
        }
        using var again = NodeStore.Open(_volume.Folder, TimeProvider.System);
        Assert.Equal(200, again.Records.Count());
    }

    [Fact]
    public void SaveKey_VolumeFull_LeavesNoPartialKey()
    {
        _volume.Fill();
        Assert.Throws<IOException>(() => NodeKey.LoadOrCreate(_volume.At("node.key")));
        Assert.Equal(["rest"], Directory.GetFileSystemEntries(_volume.Folder).Select(Path.GetFileName));
    }

    [Fact]
    public void DaemonStore_FilledTwice_ContinuesInMemory_AndSavesEverything()
    {
        using var store = NodeStore.OpenForDaemon(_volume.Folder, TimeProvider.System);
        for (var saved = 0; saved < 1_000; saved += 500)
        {
            _volume.Fill();
            store.Records.Upsert(CreateRecords(saved, 500));
            Assert.Equal(StateDiskFaultKind.Full, store.Writability.Fault?.Kind);
            Assert.False(store.Writability.TryResume());
            Assert.Equal((saved + 500, saved), (store.Records.Count(), CountOnDisk()));

            _volume.Unfill();
            Assert.True(store.Writability.TryResume());
            Assert.Equal(saved + 500, CountOnDisk());
        }
    }

    [Fact]
    public void DaemonStore_OpenedFullAfterACrash_ReadsItsLog_AndIsNotTakenForCorrupt()
    {
        var crashed = Directory.CreateDirectory(_volume.At("crashed")).FullName;
        using (var before = NodeStore.Open(_volume.Folder, TimeProvider.System))
        {
            before.Records.Upsert(CreateRecords(0, 100));
            foreach (var name in new[] { "weightswarm.db", "weightswarm.db-wal" })
                File.Copy(_volume.At(name), Path.Combine(crashed, name));
        }
        _volume.Fill();

        // Twice, because the first run must leave the log in place.
        for (var run = 0; run < 2; run++)
        {
            using var store = NodeStore.OpenForDaemon(crashed, TimeProvider.System);
            Assert.Equal((100, false, null), (store.Records.Count(), store.Writability.IsWritable, store.LastRecovery));
        }
    }

    [Fact]
    public void Probe_NoInodesOrReadOnly_NamesThat()
    {
        Assert.Null(StateDiskFault.Probe(_volume.At("state")));
        _volume.LimitInodes(2);
        Assert.Contains("out of inodes", StateDiskFault.Probe(_volume.At("state"))!.Cause, StringComparison.Ordinal);
        _volume.RemountReadOnly();
        Assert.Equal(StateDiskFaultKind.ReadOnly, StateDiskFault.Probe(_volume.At("state"))!.Kind);
    }

    private long CountOnDisk()
    {
        using var database = Database.Open(_volume.At("weightswarm.db"));
        return new GossipRecordStore(database).Count();
    }

    private static IEnumerable<StoredRecord> CreateRecords(int first, int count) =>
        Enumerable.Range(first, count).Select(
        n => new StoredRecord(
            new StoredRecordKey(NodeId.FromPublicKey(BitConverter.GetBytes(n)), Kind: 3, Subject: default), Seq: 1,
            ExpiresMs: 1, new byte[500]));
}
