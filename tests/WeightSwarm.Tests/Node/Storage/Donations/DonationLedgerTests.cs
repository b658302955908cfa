using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Storage.Donations;

public sealed class DonationLedgerTests : IDisposable
{
    private const long Giga = 1_000_000_000;
    private static readonly NodeId _self = NodeId.FromPublicKey("self"u8), _other = NodeId.FromPublicKey("other"u8);

    private readonly TempFolder _folder = new();
    private readonly TempFolder _disk = new();
    private readonly FakeVolumes _volumes = new();
    private readonly NodeStore _store;
    private DonationLedger _ledger;

    public DonationLedgerTests()
    {
        _store = StoreFiles.Open(_folder);
        _volumes.Add(_disk.Root, device: 1, total: 100 * Giga, free: 50 * Giga);
        _volumes.Add(_folder.Root, device: 2, total: 10 * Giga, free: 10 * Giga);
        _ledger = CreateLedger();
    }

    public void Dispose()
    {
        _store.Dispose();
        _disk.Dispose();
        _folder.Dispose();
    }

    private DonationLedger CreateLedger() => new(_store.Donations, _self, _folder.Root, _volumes, StoreFiles.Time);

    private Donation Donate(long quota, string path)
    {
        var result = _ledger.Donate(quota, path);
        Assert.True(result.Accepted, result.Message);
        return result.Donation!;
    }

    private void AssertRejected(DonateOutcome outcome, DonateResult result, params string[] fragments)
    {
        Assert.Equal(outcome, result.Outcome);
        Assert.False(result.Accepted);
        foreach (var fragment in fragments) Assert.Contains(fragment, result.Message, StringComparison.Ordinal);
        Assert.Equal(_ledger.GetStatus().Select(s => s.Donation), _store.Donations.List());
    }

    [Fact]
    public void Donate_MissingFolder_IsCreatedWithAMarkerAndSurvivesARestart()
    {
        var result = _ledger.Donate(10 * Giga, _disk.At("a", "b"));
        Assert.Equal(DonateOutcome.Created, result.Outcome);
        Assert.Equal("", result.Warning);
        Assert.True(File.Exists(_disk.At("a", "b", ".weightswarm-donation")));

        _ledger = CreateLedger();
        var status = Assert.Single(_ledger.GetStatus());
        Assert.Equal(result.Donation, status.Donation);
        Assert.Equal((DonationState.Present, ""), (status.State, status.Reason));
        Assert.Equal(2 * Giga, status.Donation.ReserveBytes);
        Assert.Equal(10 * Giga - Giga / 10 - status.UsedBytes, status.AvailableBytes);
        Assert.InRange(status.UsedBytes, 0, 64 * 1024);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    public void Donate_NoPath_UsesTheDefaultFolder(string? path)
    {
        Assert.Equal(DonateOutcome.Created, _ledger.Donate(Giga, path).Outcome);
        Assert.Equal(_folder.At("donation"), _ledger.GetStatus()[0].Donation.Path);
    }

    [Fact]
    public void Donate_MoreThanVolume_IsRejectedWithBothSizes()
    {
        AssertRejected(
            DonateOutcome.TooLargeForVolume, _ledger.Donate(101 * Giga, _disk.At("a")),
            "101.0 GB", "100.0 GB", "98.0 GB");
        Assert.False(Directory.Exists(_disk.At("a")));
        Assert.True(_ledger.Donate(98 * Giga, _disk.At("a")).Accepted);
    }

    [Fact]
    public void Donate_CombinedQuotasExceedVolume_IsRejected()
    {
        Donate(60 * Giga, _disk.At("a"));
        AssertRejected(
            DonateOutcome.TooLargeForVolume, _ledger.Donate(39 * Giga, _disk.At("b")), "60.0 GB", "38.0 GB");
        Donate(38 * Giga, _disk.At("b"));
        AssertRejected(DonateOutcome.TooLargeForVolume, _ledger.Donate(61 * Giga, _disk.At("a")));
    }

    [Fact]
    public void Donate_MoreThanFreeSpace_SucceedsWithWarning()
    {
        var result = _ledger.Donate(80 * Giga, _disk.At("a"));
        Assert.Equal(DonateOutcome.Created, result.Outcome);
        Assert.Contains("48.0 GB fits", result.Warning, StringComparison.Ordinal);
        Assert.Contains("50.0 GB free", result.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public void GetMaxQuota_CountsOwnUsageAndOtherQuotas()
    {
        Assert.Equal(48 * Giga, _ledger.GetMaxQuota(_disk.At("a", "new")));
        var first = Donate(10 * Giga, _disk.At("a"));
        _ledger.AddUsed(first.Id, 4 * Giga);
        Assert.Equal(52, _ledger.GetMaxQuota(_disk.At("a")) / Giga);
        Assert.Equal(42, _ledger.GetMaxQuota(_disk.At("b")) / Giga);
        Donate(80 * Giga, _disk.At("b"));
        Assert.Equal(0, _ledger.GetMaxQuota(_disk.At("a")));
    }

    [Fact]
    public void RecoverDefault_AfterStoreLoss_RecoversOwnFolder()
    {
        var donation = _ledger.Donate(5 * Giga, null).Donation!;
        new BackupRollbackDetector(_store.Donations, _ledger).Update(_ledger.GetStatus(donation.Id)!);
        _store.Donations.Delete(donation.Id);
        _ledger = CreateLedger();
        _ledger.RecoverDefault();
        var found = Assert.Single(_ledger.GetStatus()).Donation;
        Assert.Equal((donation.Id, donation.Path, 5 * Giga), (found.Id, found.Path, found.QuotaBytes));
    }

    [Fact]
    public void Donate_SamePath_ChangesTheQuota()
    {
        var before = Donate(10 * Giga, _disk.At("a"));
        var result = _ledger.Donate(20 * Giga, _disk.At("a") + "/");
        Assert.Equal(DonateOutcome.QuotaChanged, result.Outcome);
        Assert.Equal(before with { QuotaBytes = 20 * Giga }, result.Donation);
        Assert.Equal([result.Donation!], _store.Donations.List());
    }

    [Fact]
    public void Donate_SameFolderThroughALink_ChangesTheQuota()
    {
        Donate(10 * Giga, _disk.At("a"));
        Directory.CreateSymbolicLink(_disk.At("link"), _disk.At("a"));
        Assert.Equal(DonateOutcome.QuotaChanged, _ledger.Donate(Giga, _disk.At("link")).Outcome);
        AssertRejected(DonateOutcome.Overlaps, _ledger.Donate(Giga, _disk.At("link", "inside")));
    }

    [Fact]
    public void Donate_BelowUsage_WarnsAndLeavesNoSpace()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        _ledger.AddUsed(donation.Id, 5 * Giga);
        var result = _ledger.Donate(Giga, _disk.At("a"));
        Assert.Contains("more than the new quota", result.Warning, StringComparison.Ordinal);
        Assert.Equal(0, _ledger.GetStatus().Max(status => status.AvailableBytes));
    }

    [Fact]
    public void Donate_NestedFolders_AreRejected()
    {
        Donate(Giga, _disk.At("a"));
        AssertRejected(DonateOutcome.Overlaps, _ledger.Donate(Giga, _disk.At("a", "models", "x")), _disk.At("a"));
        AssertRejected(DonateOutcome.Overlaps, _ledger.Donate(Giga, _disk.Root), _disk.At("a"));
        Donate(Giga, _disk.At("ab"));
    }

    [Fact]
    public void Donate_OverlappingStateFolder_IsRejected()
    {
        AssertRejected(DonateOutcome.Overlaps, _ledger.Donate(Giga, _folder.Root));
        AssertRejected(DonateOutcome.Overlaps, _ledger.Donate(Giga, _folder.At("content")));
        AssertRejected(DonateOutcome.Overlaps, _ledger.Donate(Giga, Path.GetDirectoryName(_folder.Root)));
    }

    [Fact]
    public void Donate_FolderOfAnotherNode_IsRejected()
    {
        using var other = new TempFolder();
        using (var store = StoreFiles.Open(other))
        {
            var theirs = new DonationLedger(store.Donations, _other, other.Root, _volumes, StoreFiles.Time);
            Assert.True(theirs.Donate(Giga, _disk.At("a")).Accepted);
        }
        AssertRejected(DonateOutcome.NotOurs, _ledger.Donate(Giga, _disk.At("a")), $"{_other}", _disk.At("a"));
    }

    [Fact]
    public void Donate_OwnFolderMissingFromStore_KeepsItsId()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        File.WriteAllBytes(_disk.At("a", "models", "weights"), new byte[100_000]);
        _store.Donations.Delete(donation.Id);
        _ledger = CreateLedger();

        var recovered = Donate(10 * Giga, _disk.At("a"));

        Assert.Equal(donation.Id, recovered.Id);
        Assert.InRange(_ledger.GetStatus()[0].UsedBytes, 100_000, 200_000);
    }

    [Fact]
    public void Donate_CopyOfADonation_IsRejected()
    {
        Donate(Giga, _disk.At("a"));
        Directory.CreateDirectory(_disk.At("b"));
        File.Copy(_disk.At("a", ".weightswarm-donation"), _disk.At("b", ".weightswarm-donation"));
        AssertRejected(DonateOutcome.Overlaps, _ledger.Donate(Giga, _disk.At("b")), _disk.At("a"));
    }

    [Fact]
    public void Donate_FolderWithForeignModelsFolder_IsRejected()
    {
        Directory.CreateDirectory(_disk.At("mine", "models"));
        File.WriteAllText(_disk.At("mine", "models", "precious"), "x");
        AssertRejected(DonateOutcome.NotOurs, _ledger.Donate(Giga, _disk.At("mine")), _disk.At("mine", "models"));
        Assert.Equal(["precious"], Directory.GetFileSystemEntries(_disk.At("mine", "models")).Select(Path.GetFileName));
        Assert.False(File.Exists(_disk.At("mine", ".weightswarm-donation")));
    }

    [Fact]
    public void Donate_FolderWithOtherFiles_CountsOnlyItsOwn()
    {
        Directory.CreateDirectory(_disk.At("mine"));
        File.WriteAllBytes(_disk.At("mine", "photo"), new byte[5_000_000]);
        Donate(Giga, _disk.At("mine"));
        Assert.InRange(_ledger.GetStatus()[0].UsedBytes, 0, 64 * 1024);
    }

    [Fact]
    public void Donate_BadPaths_AreRejected()
    {
        AssertRejected(DonateOutcome.BadPath, _ledger.Donate(Giga, "relative/folder"), "relative/folder");
        File.WriteAllText(_disk.At("file"), "");
        AssertRejected(DonateOutcome.BadPath, _ledger.Donate(Giga, _disk.At("file")), _disk.At("file"));
        AssertRejected(DonateOutcome.BadPath, _ledger.Donate(Giga, _disk.At("file", "below")), _disk.At("file"));
        Assert.Throws<ArgumentOutOfRangeException>(() => _ledger.Donate(-1, _disk.At("a")));
    }

    [Fact]
    public void Donate_ReadOnlyVolume_IsRejectedWithReason()
    {
        _volumes.Change(1, v => v with { NotWritableReason = "Read-only file system" });
        AssertRejected(DonateOutcome.NotWritable, _ledger.Donate(Giga, _disk.At("a")), "Read-only file system");
    }

    [Fact]
    public void Donate_Zero_StartsEndingTheDonation_AndNewQuotaCancelsThat()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        var result = _ledger.Donate(0, _disk.At("a"));
        Assert.Equal(DonateOutcome.ReturnStarted, result.Outcome);
        _ledger = CreateLedger();
        Assert.Equal(DonationState.Returning, _ledger.GetStatus(donation.Id)!.State);
        Assert.Equal(0, _ledger.GetStatus().Max(status => status.AvailableBytes));
        Assert.Equal(0, _ledger.DonatedBytes);
        Assert.Null(_ledger.TryReserve(donation.Id, 1));

        Assert.Equal(donation, Donate(10 * Giga, _disk.At("a")));
        Assert.Equal(DonationState.Present, _ledger.GetStatus(donation.Id)!.State);
        AssertRejected(DonateOutcome.NotFound, _ledger.Donate(0, _disk.At("b")), _disk.At("b"));
    }

    [Fact]
    public void Forget_ReturnedDonation_LeavesOnlyOwnersFiles()
    {
        var donation = Donate(Giga, _disk.At("a"));
        File.WriteAllText(_disk.At("a", "photo"), "x");
        Assert.True(_ledger.Forget(donation.Id));
        Assert.Equal([_disk.At("a", "photo")], Directory.GetFileSystemEntries(_disk.At("a")));
        Assert.Empty(_ledger.GetStatus());
        Assert.Empty(_store.Donations.List());
        Assert.True(_ledger.Forget(donation.Id));
    }

    [Fact]
    public void Forget_WhileItHoldsAModel_DoesNothing()
    {
        var donation = Donate(Giga, _disk.At("a"));
        var model = new LocalModelKey(Hash256.Compute("m"u8), _disk.At("a", "models", "m"));
        _store.Models.Add(model, donation.Id, []);
        Assert.False(_ledger.Forget(donation.Id));
        Assert.True(File.Exists(_disk.At("a", ".weightswarm-donation")));
        Assert.Single(_ledger.GetStatus());
    }
}
