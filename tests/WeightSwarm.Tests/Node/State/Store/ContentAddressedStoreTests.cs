using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class ContentAddressedStoreTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly NodeStore _store;

    public ContentAddressedStoreTests() => _store = StoreFiles.Open(_folder);

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Put_Bytes_AreReadBackByHash()
    {
        var hash = _store.Content.Put("manifest"u8);
        Assert.Equal(Hash256.Compute("manifest"u8), hash);
        Assert.Equal(hash, _store.Content.Put("manifest"u8));
        var read = _store.Content.Read(hash);
        Assert.Equal(StoredFileReadOutcome.Found, read.Outcome);
        Assert.Equal("manifest"u8.ToArray(), read.Bytes);
        Assert.Equal(8, _store.Content.GetSize(hash));
        Assert.Equal([hash], _store.Content.List());
        Assert.True(File.Exists(_folder.At("content", $"{hash}"[..2], $"{hash}")));
    }

    [Fact]
    public void Put_EmptyContent_IsStored()
    {
        var hash = _store.Content.Put([]);
        Assert.Equal(StoredFileReadOutcome.Found, _store.Content.Read(hash).Outcome);
    }

    [Fact]
    public void Read_UnknownHash_IsAbsent()
    {
        var read = _store.Content.Read(Hash256.Compute("never stored"u8));
        Assert.Equal((StoredFileReadOutcome.Absent, null), (read.Outcome, read.Bytes));
        Assert.Null(_store.Content.GetSize(Hash256.Compute("never stored"u8)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    [InlineData(15)]
    public void Read_FlippedBit_IsQuarantinedThenAbsentThenStorableAgain(int at)
    {
        var hash = _store.Content.Put("0123456789abcdef"u8);
        var path = _folder.At("content", $"{hash}"[..2], $"{hash}");
        var bytes = File.ReadAllBytes(path);
        bytes[at] ^= 1;
        File.WriteAllBytes(path, bytes);

        var read = _store.Content.Read(hash);

        Assert.Equal((StoredFileReadOutcome.Quarantined, null), (read.Outcome, read.Bytes));
        Assert.Contains(path, read.Detail, StringComparison.Ordinal);
        var quarantined = Assert.Single(Directory.GetFiles(_folder.At("quarantine")));
        Assert.Equal(bytes, File.ReadAllBytes(quarantined));
        Assert.Equal(StoredFileReadOutcome.Absent, _store.Content.Read(hash).Outcome);
        _store.Content.Put("0123456789abcdef"u8);
        Assert.Equal(StoredFileReadOutcome.Found, _store.Content.Read(hash).Outcome);
    }

    [Fact]
    public void Put_OverDamagedContent_RepairsIt()
    {
        var hash = _store.Content.Put("good"u8);
        File.WriteAllText(_folder.At("content", $"{hash}"[..2], $"{hash}"), "bad!");
        _store.Content.Put("good"u8);
        Assert.Equal(StoredFileReadOutcome.Found, _store.Content.Read(hash).Outcome);
        Assert.Single(Directory.GetFiles(_folder.At("quarantine")));
    }

    [Fact]
    public void Read_FolderInPlaceOfFile_IsUnreadableAndKept()
    {
        var hash = Hash256.Compute("x"u8);
        Directory.CreateDirectory(_folder.At("content", $"{hash}"[..2], $"{hash}"));
        var read = _store.Content.Read(hash);
        Assert.Equal(StoredFileReadOutcome.Unreadable, read.Outcome);
        Assert.NotEmpty(read.Detail);
        Assert.True(Directory.Exists(_folder.At("content", $"{hash}"[..2], $"{hash}")));
    }

    [Fact]
    public void Open_LeftoverOfACrashedWrite_IsRemovedAndNeverListed()
    {
        var hash = _store.Content.Put("x"u8);
        var leftover = _folder.At("content", $"{hash}"[..2], $".{Hash256.Compute("y"u8)}.{Guid.NewGuid():N}.tmp");
        File.WriteAllText(leftover, "half a file");
        Assert.Equal([hash], _store.Content.List());
        _store.Dispose();

        using var reopened = StoreFiles.Open(_folder);

        Assert.False(File.Exists(leftover));
        Assert.Equal([hash], reopened.Content.List());
    }
}
