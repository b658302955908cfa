using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Support;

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
            FillVolume();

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
        FillVolume();
        Assert.Throws<IOException>(() => NodeKey.LoadOrCreate(_volume.At("node.key")));
        Assert.Equal(["rest"], Directory.GetFileSystemEntries(_volume.Folder).Select(Path.GetFileName));
    }

    private void FillVolume()
    {
        using var rest = SharedFile.OpenWrite(_volume.At("rest"));
        var block = new byte[4096];
        try
        {
            while (true) rest.Write(block);
        }
        catch (IOException)
        {
            // The volume is now full.
        }
    }

    private static IEnumerable<StoredRecord> CreateRecords(int first, int count) =>
        Enumerable.Range(first, count).Select(
        n => new StoredRecord(
            new StoredRecordKey(NodeId.FromPublicKey(BitConverter.GetBytes(n)), Kind: 3, Subject: default), Seq: 1,
            ExpiresMs: 1, new byte[500]));
}
