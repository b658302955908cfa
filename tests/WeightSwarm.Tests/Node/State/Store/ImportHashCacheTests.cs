using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class ImportHashCacheTests : IDisposable
{
    private const long DayMs = 86_400_000;

    private static readonly ImportHashCacheKey _key = new("org--model", 1 << 20, Padded: true);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Load_AfterReopening_ReturnsSavedFiles()
    {
        using (var store = StoreFiles.Open(_folder))
            store.ImportHashes.Save(_key, [CreateFile("/m/b", 2), CreateFile("/m/a", 1)]);
        using var reopened = StoreFiles.Open(_folder);
        Assert.Equal(["/m/a", "/m/b"], reopened.ImportHashes.Load(_key).Select(file => file.Path));
        Assert.Equivalent(CreateFile("/m/a", 1), reopened.ImportHashes.Load(_key)[0], strict: true);
    }

    [Fact]
    public void Load_DifferentKey_ReturnsNothing()
    {
        using var store = StoreFiles.Open(_folder);
        store.ImportHashes.Save(_key, [CreateFile("/m/a", 1)]);
        ImportHashCacheKey[] others =
            [_key with { Torrent = "x" }, _key with { PieceLength = 2 << 20 }, _key with { Padded = false }];
        Assert.All(others, other => Assert.Empty(store.ImportHashes.Load(other)));
        Assert.Single(store.ImportHashes.Load(_key));
    }

    [Fact]
    public void Save_SamePath_ReplacesEntry()
    {
        using var store = StoreFiles.Open(_folder);
        store.ImportHashes.Save(_key, [CreateFile("/m/a", 1)]);
        store.ImportHashes.Save(_key, [CreateFile("/m/a", 9)]);
        Assert.Equal(9, Assert.Single(store.ImportHashes.Load(_key)).Bytes);
    }

    [Fact]
    public void Delete_RemovesOnlyThatTorrent()
    {
        using var store = StoreFiles.Open(_folder);
        var other = _key with { Torrent = "other" };
        store.ImportHashes.Save(_key, [CreateFile("/m/a", 1)]);
        store.ImportHashes.Save(other, [CreateFile("/m/a", 1)]);
        store.ImportHashes.Delete(_key.Torrent);
        Assert.Empty(store.ImportHashes.Load(_key));
        Assert.Single(store.ImportHashes.Load(other));
    }

    [Fact]
    public void Load_AfterAWeek_ReturnsNothing()
    {
        var start = StoreFiles.Time.GetUtcNow().ToUnixTimeMilliseconds();
        using (var store = StoreFiles.Open(_folder)) store.ImportHashes.Save(_key, [CreateFile("/m/a", 1)]);
        using (var soon = NodeStore.Open(_folder.Root, new ManualTime(start + 7 * DayMs)))
            Assert.Single(soon.ImportHashes.Load(_key));
        using var late = NodeStore.Open(_folder.Root, new ManualTime(start + 7 * DayMs + 1));
        Assert.Empty(late.ImportHashes.Load(_key));
    }

    private static CachedFileHashes CreateFile(string path, long bytes) => new(
        path, bytes, 1_700_000_000_123_456_789, 1_700_000_000_223_456_789, ulong.MaxValue, Hash256.Compute("file"u8),
        Hash256.Compute("root"u8), [1, 2, 3], [4, 5]);
}
