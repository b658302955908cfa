using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Donations;

public sealed class UnavailableDonationTests : IDisposable
{
    private const long Giga = 1_000_000_000;

    private readonly TempFolder _folder = new();
    private readonly TempFolder _disk = new();
    private readonly FakeVolumes _volumes = new();
    private readonly NodeStore _store;
    private readonly Donation _donation;
    private DonationLedger _ledger;

    public UnavailableDonationTests()
    {
        _store = StoreFiles.Open(_folder);
        _volumes.Add(_disk.Root, device: 1, total: 100 * Giga, free: 50 * Giga);
        _ledger = CreateLedger();
        _donation = _ledger.Donate(10 * Giga, _disk.At("a")).Donation!;
    }

    public void Dispose()
    {
        _store.Dispose();
        _disk.Dispose();
        _folder.Dispose();
    }

    private DonationLedger CreateLedger() =>
        new(_store.Donations, NodeId.FromPublicKey("self"u8), _folder.Root, _volumes, StoreFiles.Time);

    private void AssertAway(params string[] fragments)
    {
        var status = _ledger.GetStatus(_donation.Id)!;
        Assert.Equal((DonationState.Away, 0), (status.State, status.AvailableBytes));
        foreach (var fragment in fragments) Assert.Contains(fragment, status.Reason, StringComparison.Ordinal);
        Assert.Null(_ledger.TryReserve(_donation.Id, 0));
        Assert.Null(_ledger.Choose(0));
        Assert.Equal(0, _ledger.GetStatus().Max(status => status.AvailableBytes));
    }

    private void AssertPresent() => Assert.Equal(
        (DonationState.Present, ""),
        (_ledger.GetStatus(_donation.Id)!.State, _ledger.GetStatus(_donation.Id)!.Reason));

    [Fact]
    public void FolderThatTheSandboxCloses_IsNotDrained_AndCannotBeDonatedAgain()
    {
        _volumes.Change(1, v => v with { NotWritableReason = "read-only", IsReadOnly = true, IsSandboxed = true });

        var status = _ledger.GetStatus(_donation.Id)!;
        Assert.Equal((DonationState.Present, false), (status.State, status.IsWritable));
        Assert.Contains($"service install --folder {_disk.At("a")}", status.Reason, StringComparison.Ordinal);
        _store.Donations.Delete(_donation.Id);
        Assert.Equal(DonateOutcome.NotWritable, CreateLedger().Donate(Giga, _disk.At("a")).Outcome);
    }

    [Fact]
    public void MissingFolder_CountsAsDeleted_OnlyIfItsParentIsTheSameAndLacksIt()
    {
        var folder = _ledger.Donate(Giga, _disk.At("mount/b")).Donation!;
        bool IsDeleted() => _ledger.GetStatus(folder.Id)!.Fault!.IsDeleted;

        Directory.Move(_disk.At("mount"), _disk.At("unplugged"));
        Directory.CreateDirectory(_disk.At("mount"));
        Assert.False(IsDeleted());
        Directory.Delete(_disk.At("mount"));
        Directory.Move(_disk.At("unplugged"), _disk.At("mount"));
        Directory.Move(_disk.At("mount/b"), _disk.At("mount/renamed"));
        Assert.False(IsDeleted());
        Directory.Delete(_disk.At("mount/renamed"), recursive: true);
        Assert.True(IsDeleted());
    }

    [Fact]
    public void MissingFolder_IsUnavailableUntilItReturns()
    {
        Directory.Move(_disk.At("a"), _disk.At("elsewhere"));
        AssertAway(_disk.At("a"), $"the folder {_disk.At("a")} is missing");
        Directory.Move(_disk.At("elsewhere"), _disk.At("a"));
        AssertPresent();
    }

    [Fact]
    public void EmptyMountPoint_IsUnavailableAndStaysEmpty()
    {
        Directory.Delete(_disk.At("a"), recursive: true);
        Directory.CreateDirectory(_disk.At("a"));
        AssertAway(".weightswarm-donation", "is missing");
        Assert.Equal(DonateOutcome.Unavailable, _ledger.Donate(5 * Giga, _disk.At("a")).Outcome);
        Assert.Empty(Directory.GetFileSystemEntries(_disk.At("a")));
        _ledger = CreateLedger();
        AssertAway("is missing");
    }

    [Theory]
    [InlineData(
        "{\"node\":\"other\",\"donation\":\"7b0f2a3e-0000-0000-0000-000000000000\"}",
        "belongs to another donated folder")]
    [InlineData("not json", "cannot be read")]
    [InlineData("null", "is empty")]
    [InlineData("", "cannot be read")]
    public void ForeignOrBrokenMarker_IsUnavailable(string marker, string fragment)
    {
        File.WriteAllText(_disk.At("a", ".weightswarm-donation"), marker);
        AssertAway(_disk.At("a", ".weightswarm-donation"), fragment);
    }

    [Fact]
    public void HugeMarker_IsUnavailableWithoutBeingRead()
    {
        using (var file = SharedFile.OpenWrite(_disk.At("a", ".weightswarm-donation"))) file.SetLength(1L << 40);
        AssertAway("is not a marker file");
    }

    [Theory]
    [InlineData(true, DonationState.Draining)]
    [InlineData(false, DonationState.Present)]
    internal void UnwritableFolder_IsAvailable_ButGetsNoData(bool isReadOnly, DonationState expected)
    {
        _volumes.Change(1, v => v with { NotWritableReason = "no writing", IsReadOnly = isReadOnly });
        var status = _ledger.GetStatus(_donation.Id)!;
        Assert.Equal((expected, false), (status.State, status.IsWritable));
        Assert.Contains("no writing", status.Reason, StringComparison.Ordinal);
        Assert.Null(_ledger.Choose(0));
        _volumes.Change(1, v => v with { NotWritableReason = null, IsReadOnly = false });
        AssertPresent();
    }

    [Fact]
    public void SwappedMountPoints_AreResolvedByDonatingEachAgain()
    {
        var other = _ledger.Donate(Giga, _disk.At("b")).Donation!;
        Directory.Move(_disk.At("a"), _disk.At("spare"));
        Directory.Move(_disk.At("b"), _disk.At("a"));
        Directory.Move(_disk.At("spare"), _disk.At("b"));
        Assert.Equal(other.Id, _ledger.Donate(Giga, _disk.At("a")).Donation!.Id);
        Assert.Equal(_donation.Id, _ledger.Donate(Giga, _disk.At("b")).Donation!.Id);
        Assert.All(CreateLedger().GetStatus(), status => Assert.Equal(DonationState.Present, status.State));
    }

    /// <summary>
    /// btrfs, NFS and overlays get a new device number at every mount, so the marker identifies the folder.
    /// </summary>
    [Fact]
    public void NewDeviceNumberWhileRunning_IsPresent_AndRecounted()
    {
        AssertPresent();
        var before = _ledger.GetStatus(_donation.Id)!;
        File.WriteAllBytes(_disk.At("a", "models", "w"), new byte[1 << 20]);
        _volumes.Change(1, v => v with { Device = 7 });
        AssertPresent();
        var after = _ledger.GetStatus(_donation.Id)!;
        Assert.Equal((1UL, 7UL), (before.Volume, after.Volume));
        Assert.InRange(after.UsedBytes, before.UsedBytes + (1 << 20), before.UsedBytes + (1 << 20) + 65536);
    }

    [Fact]
    public void NewDeviceNumberAfterRestart_IsPresent()
    {
        _volumes.Change(1, v => v with { Device = 7 });
        _ledger = CreateLedger();
        AssertPresent();
    }

    [Fact]
    public void FolderReturningWithNewFiles_IsRecounted()
    {
        var before = _ledger.GetStatus(_donation.Id)!.UsedBytes;
        Directory.Move(_disk.At("a"), _disk.At("elsewhere"));
        AssertAway();
        Assert.Equal(before, _ledger.GetStatus(_donation.Id)!.UsedBytes);
        File.WriteAllBytes(_disk.At("elsewhere", "models", "w"), new byte[1 << 20]);
        Directory.Move(_disk.At("elsewhere"), _disk.At("a"));
        Assert.InRange(_ledger.GetStatus(_donation.Id)!.UsedBytes, before + (1 << 20), before + (1 << 20) + 65536);
    }

    [Fact]
    public void Forget_WhileUnavailable_ForgetsAndTouchesNothing()
    {
        File.WriteAllText(_disk.At("a", ".weightswarm-donation"), "not json");
        Assert.True(_ledger.Forget(_donation.Id));
        Assert.True(File.Exists(_disk.At("a", ".weightswarm-donation")));
        Assert.True(Directory.Exists(_disk.At("a", "models")));
    }
}
