using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Tests.Core.Content.Models;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

/// <summary>A loaded model's piece hashes stay in the store, where they can be lost or turn out to be wrong.</summary>
public sealed class StoredHashesTests : IAsyncDisposable
{
    private readonly ReplicaRig _rig = new();

    private string TorrentPath => _rig.GetContentPath(_rig.Content.Entry.MetainfoHash);

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task LoadedModel_KeepsNoHashesInMemory_AndReadsThemOnDemand()
    {
        await _rig.HoldAsync(0, 1);
        var (stored, full) = (_rig.Loaded.Content.Metainfo, _rig.Content.Metainfo);

        Assert.False(stored.HasHashes);
        Assert.Equal(full.GetPieceHashV2(3), stored.GetPieceHashV2(3));
        Assert.Equal(full.ToEngineBytes(), stored.ToEngineBytes());
        Assert.Equal(Sha1.Compute(full.ToVersion1Bytes().AsSpan(7..^1)), stored.GetVersion1InfoHash());
    }

    [Fact]
    public async Task LostTorrent_StopsTheModelCountingAsACopy_WithoutBlamingItsFiles()
    {
        await _rig.RecordAsync(0, 1);
        await _rig.SetListingAsync(ListingState.WithdrawnByFounder);
        var torrent = await File.ReadAllBytesAsync(TorrentPath);
        File.Delete(TorrentPath);

        var verifier = SliceVerifier.Resume(
            _rig.Loaded.GetSnapshot(_rig.Loaded.Folders[0]), 0, cursor: null, _rig.Get<Func<IScrubReader>>()(), 0);
        Assert.Equal(PieceFault.NoHash, verifier.VerifyNextPiece().Bad!.Fault);
        await _rig.Queue.ReportFindingAsync(verifier.Finding);
        await _rig.TickAsync();

        Assert.Empty(_rig.Get<ReplicaTable>().Models);
        Assert.Equal(2, _rig.Store.Models.Find(_rig.Key)!.Verified.Count);
        _rig.AssertIntact();
        _rig.Store.Content.Put(torrent);
        await _rig.TickUntilAsync(() => !_rig.Get<ReplicaTable>().Models.IsEmpty, "the model to be loaded again");
        Assert.Equal(2, _rig.Loaded.Held.Count);
    }

    [Fact]
    public void TorrentWithWrongPieceLayers_NeverYieldsAHash()
    {
        var torrent = _rig.Content.Metainfo.ToEngineBytes();
        torrent[^5] ^= 1;
        var hash = _rig.Store.Content.Put(torrent);
        var cache = _rig.Store.Content.Metainfos;

        var metainfo = cache.ReadDetached(hash)!;

        Assert.Throws<PieceHashesUnavailableException>(() => metainfo.GetPieceHashV2(0));
        Assert.Equal<Hash256>([hash], cache.TakeFailed());
        Assert.Null(cache.ReadDetached(hash));
    }

    [Fact]
    public void CorruptTorrentThatCannotBeQuarantined_IsStillReportedAsUnavailable()
    {
        var metainfo = _rig.Store.Content.Metainfos.ReadDetached(_rig.Content.Entry.MetainfoHash)!;
        File.WriteAllText(TorrentPath, "rot");
        File.WriteAllText(_rig.At("state/quarantine"), "not a folder");

        Assert.Throws<PieceHashesUnavailableException>(metainfo.WithHashes);
        Assert.Single(_rig.Store.Content.Metainfos.TakeFailed());
    }

    [Fact]
    public void CachedInfoHashes_AreUsedInsteadOfHashing()
    {
        var (hash, other) = (_rig.Content.Entry.MetainfoHash, Metainfo.Parse(CreateHybrid(pieces: 2)).Metainfo!);
        InfoHashCacheFile.TryWrite(_rig.Store.Content.GetInfoHashPath(hash), hash, other);

        AssertSameInfoHashes(other, _rig.Store.Content.Metainfos.ReadDetached(hash)!);
    }

    [Fact]
    public void CachedInfoHashes_ThatAreDamagedOrBelongToAnotherTorrent_AreReplaced()
    {
        var torrent = CreateHybrid(pieces: 1024);
        var (full, hash) = (Metainfo.Parse(torrent).Metainfo!, _rig.Store.Content.Put(torrent));
        var (cache, path) = (_rig.Store.Content.Metainfos, _rig.Store.Content.GetInfoHashPath(hash));
        cache.Detach(full, hash);
        var intact = File.ReadAllBytes(path);
        InfoHashCacheFile.TryWrite(path, _rig.Content.Entry.MetainfoHash, _rig.Content.Metainfo);
        byte[] foreign = File.ReadAllBytes(path), flipped = [.. intact];
        flipped[40] ^= 1;

        foreach (var content in new[] { intact, foreign, flipped, intact[..50], [] })
        {
            File.WriteAllBytes(path, content);
            AssertSameInfoHashes(full, cache.ReadDetached(hash)!);
            Assert.Equal(intact, File.ReadAllBytes(path));
        }
    }

    [Fact]
    public void CachedInfoHashes_OfAnEarlierVersion_AreReplaced()
    {
        var shard = new byte[512 * NaiveTorrent.Leaf + 1];
        var torrent = NaiveTorrent.Build("m", NaiveTorrent.Leaf, ("a", shard), ("b", shard), ("c", [1])).Bytes;
        var (full, hash) = (Metainfo.Parse(torrent).Metainfo!, _rig.Store.Content.Put(torrent));
        var path = _rig.Store.Content.GetInfoHashPath(hash);
        byte[] old = [.. full.InfoHashV2.ToArray(), .. full.InfoHashV1, .. new byte[Sha1.Size]];
        File.WriteAllBytes(path, [.. old, .. Hash256.Compute([.. old, .. hash.ToArray()]).ToArray()]);

        AssertSameInfoHashes(full, _rig.Store.Content.Metainfos.ReadDetached(hash)!);

        Assert.Equal<byte>(full.GetVersion1InfoHash(), InfoHashCacheFile.TryRead(path, hash)!.Version1Only);
        AssertSameInfoHashes(full, _rig.Store.Content.Metainfos.ReadDetached(hash)!);
    }

    private static byte[] CreateHybrid(int pieces) =>
        NaiveTorrent.Build("m", NaiveTorrent.Leaf, ("a", new byte[pieces * NaiveTorrent.Leaf])).Bytes;

    private static void AssertSameInfoHashes(Metainfo expected, Metainfo actual)
    {
        Assert.Equal(expected.InfoHashV2, actual.InfoHashV2);
        Assert.Equal<byte>(expected.InfoHashV1, actual.InfoHashV1);
        Assert.Equal<byte>(expected.GetVersion1InfoHash(), actual.GetVersion1InfoHash());
    }

    [Fact]
    public async Task HasAllFiles_NeedsOnlyTheBytesOfHeldSlices()
    {
        await _rig.HoldAsync(0);
        Assert.True(OnDiskMetainfoFactory.HasAllFiles(_rig.Loaded));

        await using (var file = SharedFile.OpenWrite(_rig.GetFilePath("a"))) file.SetLength(4 * 32768 - 1);

        Assert.False(OnDiskMetainfoFactory.HasAllFiles(_rig.Loaded));
    }
}
