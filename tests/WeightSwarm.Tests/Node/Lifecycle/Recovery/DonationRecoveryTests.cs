using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Node.Storage.Donations;
using static WeightSwarm.Tests.Node.Lifecycle.Recovery.TestDisks;

namespace WeightSwarm.Tests.Node.Lifecycle.Recovery;

/// <summary>Tests writing metadata into a donation, importing it, and taking over a donation.</summary>
public sealed class DonationRecoveryTests : IDisposable
{
    private const long Quota = 10_000_000;

    private readonly TempFolder _state = new(), _disk = new();
    private readonly NodeStore _store;
    private readonly DonationLedger _ledger;
    private readonly RecoveryMetadataWriter _writer;

    public DonationRecoveryTests()
    {
        var volumes = new FakeVolumes();
        volumes.Add(_disk.Root, device: 1, total: 100 * Quota, free: 50 * Quota);
        _store = StoreFiles.Open(_state);
        _ledger = new DonationLedger(
            _store.Donations, NodeId.FromPublicKey("self"u8), _state.Root, volumes, StoreFiles.Time);
        _writer = new RecoveryMetadataWriter(_store, _ledger);
    }

    private string Donation => _disk.At("weightswarm");

    public void Dispose()
    {
        _store.Dispose();
        _state.Dispose();
        _disk.Dispose();
    }

    [Fact]
    public void Writer_StaysWithinTheQuota_AndAccountsForItsFiles()
    {
        var (id, folder) = DonateWithoutMetadata();
        var used = _ledger.GetStatus(id)!.UsedBytes;
        _ledger.Donate(used, Donation);
        var missing = _writer.Write(Content, id, folder, null).MissingBytes;
        Assert.Equal(used, DonationStructure.CountBytes(Donation, default));
        _ledger.SetMetadataBacklog(id, missing);
        _ledger.Donate(used + missing, Donation);
        Assert.Null(_ledger.TryReserve(id, 1));

        Assert.Equal(0, _writer.Write(Content, id, folder, null).MissingBytes);
        Assert.NotNull(new RecoverableModel(Content.Entry.ModelId, [folder]).Load().Content);
        Assert.Equal(DonationStructure.CountBytes(Donation, default), _ledger.GetStatus(id)!.UsedBytes);
    }

    [Fact]
    public void Writer_RepairsAFlippedBitInTheTorrent_AndLeavesAnIntactOneAlone()
    {
        var (id, folder) = DonateWithoutMetadata();
        var path = Path.Combine(folder, "recovery", RecoveryMetadataFiles.Torrent);
        _writer.Write(Content, id, folder, null);
        byte[] damaged = [.. TestDisks.Torrent];
        damaged[^2] ^= 1;
        File.WriteAllBytes(path, damaged);

        _writer.Write(Content, id, folder, null);
        Assert.Equal(TestDisks.Torrent, File.ReadAllBytes(path));

        // Reading the store's copy would quarantine it.
        var stored = Directory.GetFiles(_state.Root, $"{Content.Entry.MetainfoHash}", SearchOption.AllDirectories)[0];
        File.WriteAllBytes(stored, damaged);
        _writer.Write(Content, id, folder, null);
        Assert.True(File.Exists(stored));
    }

    [Fact]
    public void Writer_CreatesNothingForADeletedModel_OrInAnEmptyMountPoint()
    {
        var (id, folder) = DonateWithoutMetadata();
        Directory.Delete(folder, recursive: true);
        _writer.Write(Content, id, folder, null);
        Assert.False(Directory.Exists(folder));
        Directory.Move(Donation, _disk.At("unplugged"));
        Directory.CreateDirectory(Donation);
        Assert.Throws<IOException>(() => _writer.Write(Content, id, folder, null));
        Assert.Equal(DonateOutcome.NotFound, TakeOver(Quota).Outcome);
        Assert.Empty(Directory.GetFileSystemEntries(Donation));
    }

    [Fact]
    public void PrivateNetwork_LeavesNeitherItsIdNorItsFoundersKeyOnTheDisk()
    {
        var (id, folder) = DonateWithoutMetadata();
        using var founder = new EcdsaKey();
        var network = new NetworkId(NodeId.FromPublicKey(founder.PublicKey).Hash);
        var record = RecordEnvelopeCodec.Write(
            founder, network, RecordKind.Entry, Content.Entry.ModelId.ToArray(),
            RecordBodyCodec.MapEntry(Content.Entry), seq: 1, issuedMs: 1, ttlMs: 1000);
        int CountSecrets() => Directory.GetFiles(Donation, "*", SearchOption.AllDirectories).Count(path =>
            File.ReadAllBytes(path).AsSpan().IndexOf(founder.PublicKey) >= 0
            || File.ReadAllText(path).Contains(network.ToString()));

        _writer.Write(Content, id, folder, new SignedCatalogueEntry(record, network, IsPrivate: false));
        Assert.Equal(2, CountSecrets());
        _writer.Write(Content, id, folder, new SignedCatalogueEntry(record, network, IsPrivate: true));
        Assert.Equal(0, CountSecrets());
        File.Delete(Path.Combine(folder, "recovery", RecoveryMetadataFiles.Entry));
        Assert.Empty(new RecoveryMetadataImporter(_store).Import(Donation, default));
        Assert.Equal(OfferRestriction.Private, _store.Offers.GetRestrictions()[Content.Entry.ModelId]);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(RecoveryMetadataFiles.Envelope, true)]
    [InlineData(RecoveryMetadataFiles.Network, true)]
    public void ModelWithoutProofOfAPublicNetwork_IsPrivate(string damaged, bool isPrivate)
    {
        var (id, folder) = DonateWithoutMetadata();
        using var founder = new EcdsaKey();
        var network = new NetworkId(NodeId.FromPublicKey(founder.PublicKey).Hash);
        var record = RecordEnvelopeCodec.Write(
            founder, network, RecordKind.Entry, Content.Entry.ModelId.ToArray(),
            RecordBodyCodec.MapEntry(Content.Entry), seq: 1, issuedMs: 1, ttlMs: 1000);
        _writer.Write(Content, id, folder, new SignedCatalogueEntry(record, network, IsPrivate: false));
        if (damaged.Length > 0) File.WriteAllText(Path.Combine(folder, "recovery", damaged), "");

        Assert.Empty(new RecoveryMetadataImporter(_store).Import(Donation, default));

        Assert.Equal(isPrivate, _store.Offers.GetRestrictions().ContainsKey(Content.Entry.ModelId));
    }

    [Fact]
    public void UntrustedNames_NeitherAddLinesNorCollide()
    {
        var entry = Content.Entry with { Source = "a\nb\u001b" };
        Assert.Contains("a?b?\n", RecoveryInstructions.DescribeModel(Content with { Entry = entry }));
        Assert.Equal("/m/recovery-metadata", DonationStructure.GetMetadataFolder("/m", "Recovery"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("not json")]
    [InlineData("{}")]
    public void TakeOver_WithoutAUsableMarker_DetectsPerSliceFiles(string? marker)
    {
        var folder = Write(Donation, ..6, cut: 3);
        if (marker is not null) File.WriteAllText(DonationMarkerFile.GetPath(Donation), marker);
        var error = _ledger.Donate(Quota, Donation).Message;
        Assert.Contains($"donate 10MB {Donation} --take-over", error);
        Assert.DoesNotContain("delete", error);
        Assert.Equal(DonateOutcome.SmallerThanContents, TakeOver(Piece).Outcome);

        Assert.Empty(new RecoveryMetadataImporter(_store).Import(Donation, default));
        Assert.True(_ledger.UsesSliceFiles(TakeOver(Quota).Donation!.Id));
        Assert.Equal(3, ModelDiskLayout.Open(Content, perSlice: true, folder).SlicePieces);
    }

    [Fact]
    public void TakeOver_OfOwnDonationWithoutMarker_TreatsTheDatabaseAsStale()
    {
        var (id, _) = DonateWithoutMetadata();
        File.Delete(DonationMarkerFile.GetPath(Donation));
        Assert.Contains("--take-over", _ledger.GetStatus(id)!.Reason);
        Assert.Equal(id, TakeOver(Quota).Donation!.Id);
        Assert.Equal(
            FolderVersionComparison.NewerThanDatabase,
            new BackupRollbackDetector(_store.Donations, _ledger).Compare(_ledger.GetStatus(id)!));
    }

    [Fact]
    public void TakeOver_OfAnotherDiskAtAKnownPath_IsRejected()
    {
        DonateWithoutMetadata();
        DonationMarkerFile.Create(NodeId.FromPublicKey("other"u8), Guid.NewGuid()).Write(Donation);
        Assert.Equal(DonateOutcome.Overlaps, TakeOver(Quota).Outcome);
    }

    [Fact]
    public void TakeOver_OfADiskWithLinks_IsRejected()
    {
        File.CreateSymbolicLink(Path.Combine(Write(Donation, 1..4), TorrentName, "-"), _state.At("file"));
        Assert.Equal(DonateOutcome.NotOurs, TakeOver(Quota).Outcome);
    }

    private DonateResult TakeOver(long quota) =>
        _ledger.TakeOver(quota, ExistingDonation.Inspect(_disk.Root, default));

    private (Guid Id, string Folder) DonateWithoutMetadata()
    {
        var folder = Write(Donation, ..4, metadata: false);
        _store.Content.Put(TestDisks.Torrent);
        return (TakeOver(Quota).Donation!.Id, folder);
    }
}
