using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Donations;

public sealed class DonationSpaceTests : IDisposable
{
    private const long Giga = 1_000_000_000;

    private readonly TempFolder _folder = new();
    private readonly TempFolder _disk = new();
    private readonly TempFolder _otherDisk = new();
    private readonly FakeVolumes _volumes = new();
    private readonly NodeStore _store;
    private readonly DonationLedger _ledger;

    public DonationSpaceTests()
    {
        _store = StoreFiles.Open(_folder);
        _volumes.Add(_disk.Root, device: 1, total: 100 * Giga, free: 100 * Giga);
        _volumes.Add(_otherDisk.Root, device: 2, total: 100 * Giga, free: 100 * Giga);
        _ledger = new DonationLedger(
            _store.Donations, NodeId.FromPublicKey("n"u8), _folder.Root, _volumes, StoreFiles.Time);
    }

    public void Dispose()
    {
        _store.Dispose();
        _disk.Dispose();
        _otherDisk.Dispose();
        _folder.Dispose();
    }

    private Donation Donate(long quota, string path) =>
        _ledger.Donate(quota, path).Donation ?? throw new InvalidOperationException($"{path} was rejected");

    private long GetAvailableBytes(Donation donation) => _ledger.GetStatus(donation.Id)!.AvailableBytes;

    /// <summary>Returns the used bytes, which for a new donation is the size of its empty folders.</summary>
    private long GetUsedBytes(Donation donation) => _ledger.GetStatus(donation.Id)!.UsedBytes;

    [Fact]
    public void AvailableBytes_LimitedByQuota_CountsUsedAndReserved()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        var start = GetAvailableBytes(donation);
        Assert.Equal(10 * Giga - Giga / 10 - GetUsedBytes(donation), start);

        _ledger.AddUsed(donation.Id, 2 * Giga);
        using var reservation = _ledger.TryReserve(donation.Id, 3 * Giga);
        Assert.Equal(start - 5 * Giga, GetAvailableBytes(donation));
        Assert.Equal(3 * Giga, _ledger.GetStatus(donation.Id)!.ReservedBytes);
    }

    [Fact]
    public void WriteFailures_BackOff_UntilAWriteSucceeds()
    {
        var time = new AutoAdvancingTimeProvider(StoreFiles.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var ledger = new DonationLedger(_store.Donations, NodeId.FromPublicKey("n"u8), _folder.Root, _volumes, time);
        var donation = ledger.Donate(10 * Giga, _disk.At("a")).Donation!;
        var available = ledger.GetStatus(donation.Id)!.AvailableBytes;

        foreach (var (end, seconds) in new[] { (5, 5), (15, 10), (30, 15), (45, 15) })
        {
            ledger.OnWriteFailed(donation.Id, TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15));
            // A failure during the backoff comes from a write that started earlier, and does not extend it.
            ledger.OnWriteFailed(donation.Id, TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15));
            time.Advance(1000 * (seconds - 1));
            var suspended = ledger.GetStatus(donation.Id)!;
            Assert.True(suspended.IsSuspended, $"{end - 1} s");
            Assert.Equal((0, DonationState.Present), (suspended.AvailableBytes, suspended.State));
            Assert.Contains("a write to its volume failed", suspended.Reason, StringComparison.Ordinal);
            Assert.Null(ledger.TryReserve(donation.Id, 1));
            Assert.Null(ledger.Choose(1));
            time.Advance(1000);
            Assert.Equal(available, ledger.GetStatus(donation.Id)!.AvailableBytes);
        }

        ledger.OnWriteSucceeded(donation.Id);
        ledger.OnWriteFailed(donation.Id, TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15));
        time.Advance(5000);
        Assert.False(ledger.GetStatus(donation.Id)!.IsSuspended);
    }

    [Fact]
    public void DonatingAgain_EndsBackoff()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        _ledger.OnWriteFailed(donation.Id, TimeSpan.FromDays(1), TimeSpan.FromDays(1));
        Assert.Equal(0, GetAvailableBytes(donation));
        Donate(10 * Giga, _disk.At("a"));
        Assert.True(GetAvailableBytes(donation) > 0);
    }

    [Fact]
    public void AvailableBytes_LimitedByVolume_KeepsReserveFree()
    {
        var donation = Donate(50 * Giga, _disk.At("a"));
        _volumes.Change(1, v => v with { FreeBytes = 5 * Giga });
        var metadataRoom = (5 * Giga + _ledger.GetStatus(donation.Id)!.UsedBytes) / 100;
        Assert.Equal(3 * Giga - metadataRoom, GetAvailableBytes(donation));
        _volumes.Change(1, v => v with { FreeBytes = Giga });
        Assert.Equal(0, GetAvailableBytes(donation));
    }

    [Fact]
    public void TwoDonationsOnOneVolume_ShareItsFreeSpace()
    {
        var (a, b) = (Donate(40 * Giga, _disk.At("a")), Donate(40 * Giga, _disk.At("b")));
        var onOtherDisk = Donate(5 * Giga, _otherDisk.At("c"));
        _volumes.Change(1, v => v with { FreeBytes = 12 * Giga });
        var otherDiskBefore = GetAvailableBytes(onOtherDisk);
        GetAvailableBytes(b);

        using var reservation = _ledger.TryReserve(a.Id, 8 * Giga);

        Assert.NotNull(reservation);
        var metadataRoom = Math.Min(b.QuotaBytes, 12 * Giga + _ledger.GetStatus(b.Id)!.UsedBytes) / 100;
        Assert.Equal(2 * Giga - metadataRoom, GetAvailableBytes(b));
        Assert.Null(_ledger.TryReserve(b.Id, 2 * Giga - metadataRoom + 1));
        Assert.Equal(otherDiskBefore, GetAvailableBytes(onOtherDisk));
    }

    [Fact]
    public void TryReserve_MoreThanAvailable_FailsAndReservesNothing()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        var available = GetAvailableBytes(donation);
        Assert.Null(_ledger.TryReserve(donation.Id, available + 1));
        Assert.Equal(available, GetAvailableBytes(donation));
        using var all = _ledger.TryReserve(donation.Id, available);
        Assert.NotNull(all);
        Assert.Null(_ledger.TryReserve(donation.Id, 1));
        Assert.Null(_ledger.TryReserve(Guid.NewGuid(), 0));
    }

    [Fact]
    public void Repair_InAFolderThatIsBackingOffOrAway_GetsNoSpace()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        _ledger.OnWriteFailed(donation.Id, TimeSpan.FromDays(1), TimeSpan.FromDays(1));
        Assert.Null(_ledger.TryReserve(donation.Id, 1, isRepair: true));

        Directory.Move(_disk.At("a"), _disk.At("drawer"));
        Assert.Null(_ledger.TryReserve(donation.Id, 0, isRepair: true));
    }

    [Fact]
    public void MetadataAndHistory_OnAReadOnlyVolume_GetNoSpace()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        _volumes.Change(1, v => v with { NotWritableReason = "it is read-only" });
        Assert.Null(_ledger.TryReserveMetadata(donation.Id, 1));
        Assert.Null(_ledger.TryReserveHistory(donation.Id, 1));
    }

    [Fact]
    public void Metadata_MayTakeHalfOfTheVolumesReserve_AndHistoryNone()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        _volumes.Change(1, v => v with { FreeBytes = 2 * Giga });
        Assert.Null(_ledger.TryReserveHistory(donation.Id, 1));
        Assert.Null(_ledger.TryReserveMetadata(donation.Id, Giga + 1));
        using var half = _ledger.TryReserveMetadata(donation.Id, Giga);
        Assert.NotNull(half);
    }

    [Fact]
    public void Metadata_BeyondTheQuota_GetsNoSpace()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        Assert.Null(_ledger.TryReserveMetadata(donation.Id, 10 * Giga + 1));
    }

    [Fact]
    public void Reservation_DisposedAfterPartialWrite_CountsOnlyWrittenBytes()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        var before = GetAvailableBytes(donation);
        var reservation = _ledger.TryReserve(donation.Id, 4 * Giga)!;
        reservation.ReportWritten(Giga);
        reservation.ReportWritten(Giga / 2);
        Assert.Equal((before - 4 * Giga, 3 * Giga),
            (GetAvailableBytes(donation), _ledger.GetStatus(donation.Id)!.ReservedBytes));
        reservation.Dispose();
        reservation.Dispose();
        reservation.ReportWritten(4 * Giga);
        Assert.Equal((before - Giga, 0), (GetAvailableBytes(donation), _ledger.GetStatus(donation.Id)!.ReservedBytes));
    }

    [Fact]
    public void Reservation_Complete_BecomesUsed()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        var before = _ledger.GetStatus(donation.Id)!;
        var reservation = _ledger.TryReserve(donation.Id, 4 * Giga)!;
        reservation.ReportWritten(99 * Giga);
        reservation.Complete();
        var after = _ledger.GetStatus(donation.Id)!;
        Assert.Equal((before.UsedBytes + 4 * Giga, 0), (after.UsedBytes, after.ReservedBytes));
    }

    [Fact]
    public void TryReserve_ManyThreads_NeverOvercommit()
    {
        var donation = Donate(Giga, _disk.At("a"));
        var available = GetAvailableBytes(donation);
        var size = available / 10;
        var granted = 0;
        Parallel.For(0, 50, new() { MaxDegreeOfParallelism = 8 }, _ =>
        {
            if (_ledger.TryReserve(donation.Id, size) is not null) Interlocked.Increment(ref granted);
        });
        Assert.Equal(10, granted);
        Assert.Equal(available - 10 * size, GetAvailableBytes(donation));
    }

    [Fact]
    public void Choose_PrefersDonationHoldingModel_ThenMostFreeSpace()
    {
        var (small, large) = (Donate(5 * Giga, _disk.At("s")), Donate(20 * Giga, _otherDisk.At("l")));
        Assert.Equal(large, _ledger.Choose(Giga));
        Assert.Equal(small, _ledger.Choose(Giga, [small.Id]));
        Assert.Equal(large, _ledger.Choose(6 * Giga, [small.Id]));
        Assert.Null(_ledger.Choose(20 * Giga));
        Assert.Equal(25 * Giga, _ledger.DonatedBytes);
        Assert.Equal(GetAvailableBytes(large), _ledger.GetStatus().Max(status => status.AvailableBytes));
    }

    [Fact]
    public async Task Recount_SparseAndLinkedFiles_CountTheirBlocksOnce()
    {
        var donation = Donate(10 * Giga, _disk.At("a"));
        var empty = GetUsedBytes(donation);
        var folder = DonationStructure.GetModelFolder(donation.Path, Hash256.Compute("m"u8));
        Directory.CreateDirectory(folder);
        File.WriteAllBytes(Path.Combine(folder, "full"), new byte[1 << 20]);
        using (var sparse = File.Create(Path.Combine(folder, "sparse"))) sparse.SetLength(5 * Giga);
        Directory.CreateDirectory(_disk.At("a", "trash", "deep"));
        File.WriteAllBytes(_disk.At("a", "trash", "deep", "old"), new byte[1 << 20]);
        File.CreateSymbolicLink(Path.Combine(folder, "link"), "/");
        CreateHardLink(Path.Combine(folder, "full"), Path.Combine(folder, "same"));
        _ledger.AddUsed(donation.Id, 77 * Giga);

        var used = await _ledger.RecountAsync(donation.Id, CancellationToken.None);

        Assert.InRange(used!.Value, empty + (2 << 20), empty + (2 << 20) + 256 * 1024);
        Assert.Equal(used, _ledger.GetStatus(donation.Id)!.UsedBytes);
        Assert.Null(await _ledger.RecountAsync(Guid.NewGuid(), CancellationToken.None));
    }

    private static void CreateHardLink(string existing, string name)
    {
        using var ln = System.Diagnostics.Process.Start("ln", [existing, name]);
        ln.WaitForExit();
        Assert.Equal(0, ln.ExitCode);
    }
}
