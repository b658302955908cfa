using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Catalogue.Provenance;

public sealed class StoredCommitCacheTests
{
    [Fact]
    public void Commit_CountsOnlyWhileItsFileIsStoredAndUndamaged()
    {
        using var folder = new TempFolder();
        var store = new ContentAddressedStore(folder.Root);
        var cache = new StoredCommitCache(store);
        store.Changed += cache.OnChanged;
        ManifestFile weights = Describe("model.bin", "weights"u8), card = Describe("README.md", "card"u8);
        var manifest = Manifest.FromFiles([weights, card]);
        var entry = SwarmFixture.Model(0, 1) with
        {
            ManifestHash = store.Put(Manifest.FromFiles([weights]).ToBytes().Span),
            Attachments = [new("org/m", new('a', 40), store.Put(manifest.ToBytes().Span), manifest.Bytes, 2, 1)],
        };
        Assert.Empty(cache.Get(entry).Complete);

        store.Put("card"u8);
        Assert.True(cache.ApplyChanges());
        Assert.Equal(manifest.Hash, Assert.Single(cache.Get(entry).Complete));

        store.Put("another model's file"u8);
        Assert.False(cache.ApplyChanges());

        File.WriteAllText(store.GetPath(card.Sha256), "curd");
        Assert.Null(store.Open(card.Sha256));
        Assert.True(cache.ApplyChanges());
        Assert.Empty(cache.Get(entry).Complete);
    }

    private static ManifestFile Describe(string path, ReadOnlySpan<byte> bytes) =>
        new(path, bytes.Length, Hash256.Compute(bytes), Hash256.Compute(bytes));
}
