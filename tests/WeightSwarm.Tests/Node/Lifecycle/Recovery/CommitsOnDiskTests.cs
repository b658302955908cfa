using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Export.Offline;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Lifecycle.Recovery;

/// <summary>The list of commits in a recovery folder shrinks only by a withdrawal.</summary>
public sealed class CommitsOnDiskTests : IDisposable
{
    private readonly RecoveryRig _rig = new(), _other = new();

    public void Dispose()
    {
        _rig.Dispose();
        _other.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Rewriting_KeepsTheCommitsThatOnlyTheDiskHas(bool isFromOlderVersion)
    {
        var forgotten = _other.AddCommit(1);
        _other.Write();
        Directory.Move(_other.OnDisk(""), _rig.OnDisk(""));
        if (isFromOlderVersion) File.Delete(_rig.OnDisk(RecoveryMetadataFiles.Commits));

        _rig.AddCommit(2);
        _rig.Write();

        Assert.Equal([1, 2], ReadCommits(_rig.Folder));
        Assert.True(_rig.Store.Content.Attachments.IsComplete(_rig.Entry, forgotten));
    }

    [Fact]
    public void SeveralDisks_AreMergedInAnyOrder_WithTheirWithdrawals()
    {
        _rig.AddCommit(1);
        _other.Store.Entries.Attach(_rig.Entry.ModelId, [_rig.AddCommit(2).Withdraw()]);
        var last = _other.AddCommit(3);
        _rig.Write();
        _other.Write();

        Assert.Equal([1, 3], ReadCommits(_rig.Folder, _other.Folder));
        Assert.Equal([1, 3], ReadCommits(_other.Folder, _rig.Folder));
        new RecoveryMetadataImporter(_rig.Store).Import(_other.Donation.Path, default);
        Assert.Equal([1, 3], _rig.Entry.Attachments.Select(commit => commit.AddedMs));
        Assert.True(_rig.Store.Content.Attachments.IsComplete(_rig.Entry, last));
    }

    [Theory]
    [InlineData(RecoveryMetadataFiles.Entry)]
    [InlineData(RecoveryMetadataFiles.Commits)]
    public void ThousandsOfCommits_AreReadFromEitherFile_ThoughTheSignedEntryHasOne(string lost)
    {
        var (first, id) = (_rig.AddCommit(1), _rig.Entry.ModelId);
        using var key = new EcdsaKey();
        var network = new NetworkId(Hash256.Compute(key.PublicKey));
        var record = RecordEnvelopeCodec.Write(
            key, network, RecordKind.Entry, id.ToArray(), RecordBodyCodec.MapEntry(_rig.Entry), 1, 1, 1000);
        _rig.Store.Entries.Attach(
            id, Enumerable.Range(2, 1999).Select(n => first with { Revision = $"{n:x40}", ManifestHash = id }));

        _rig.Write(new SignedCatalogueEntry(record, network, IsPrivate: false));
        File.Delete(_rig.OnDisk(lost));

        Assert.Equal(2000, ReadCommits(_rig.Folder).Count);
    }

    [Fact]
    public void CommitThatAnOlderVersionDropped_IsRebuiltFromItsFiles_OffMain()
    {
        var dropped = _other.AddCommit(1);
        _other.Write();
        Directory.Move(_other.OnDisk(""), _rig.OnDisk(""));
        File.Delete(_rig.OnDisk(RecoveryMetadataFiles.Commits));
        TestDisks.Write(_rig.Donation.Path, ..);

        Assert.Single(ReadCommits(_rig.Folder));
        _rig.Write();

        var rebuilt = Assert.Single(_rig.Entry.Attachments);
        Assert.Equal((dropped.Revision, true), (rebuilt.Revision, rebuilt.Aliases.IsOffMain));
        Assert.True(_rig.Store.Content.Attachments.IsComplete(_rig.Entry, rebuilt));
    }

    [Fact]
    public void DamagedEntry_AddsNoCommit()
    {
        var commit = _rig.AddCommit(1);
        _rig.Write();
        File.Delete(_rig.OnDisk(RecoveryMetadataFiles.Commits));
        var damaged = _rig.Entry with { Attachments = [commit with { Revision = $"{9:x40}" }] };
        File.WriteAllBytes(_rig.OnDisk(RecoveryMetadataFiles.Entry), RecordBodyCodec.MapEntry(damaged).ToByteArray());

        _rig.Write();

        Assert.Equal([1], ReadCommits(_rig.Folder));
    }

    [Fact]
    public async Task ShelfCopy_WithADamagedTorrent_KeepsTheCommitsThatItsSourceLacks()
    {
        using var shelf = new TempFolder();
        var folder = DonationStructure.GetModelFolder(shelf.Root, _rig.Entry.ModelId);
        Task ArchiveAsync(RecoveryRig source) => new ShelfCopyWriter(
            shelf.Root, TestDisks.Content with { Entry = source.Entry }, proof: null,
            file => Task.FromResult(source.Store.Content.Read(file.Hash).Bytes))
            .WriteAsync(() => Task.FromResult(new RestoreOutcome(0, 0)));
        _rig.AddCommit(1);
        _other.AddCommit(2);

        await ArchiveAsync(_rig);
        RecoveryRig.Rot(Path.Combine(folder, "recovery", RecoveryMetadataFiles.Torrent));
        await ArchiveAsync(_other);

        Assert.Equal([1, 2], ReadCommits(folder));
    }

    private List<long> ReadCommits(params string[] folders) =>
        [.. new RecoverableModel(_rig.Entry.ModelId, folders).Load().Content!.Entry.Attachments.Select(c => c.AddedMs)];
}
