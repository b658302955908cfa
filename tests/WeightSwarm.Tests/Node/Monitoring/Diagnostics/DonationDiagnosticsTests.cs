using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Node.Storage.Donations;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

// One test occupies the thread pool, so no other may run meanwhile.
[Collection(MemoryMeasuringTests.Name)]
public sealed class DonationDiagnosticsTests : IDisposable
{
    private const long Giga = 1_000_000_000;

    private readonly TempFolder _folder = new();
    private readonly TempFolder _disk = new();
    private readonly FakeVolumes _volumes = new();
    private readonly NodeStore _store;
    private readonly DonationDiagnostics _diagnostics;

    public DonationDiagnosticsTests()
    {
        _store = StoreFiles.Open(_folder);
        _volumes.Add(_disk.Root, device: 1, total: 100 * Giga, free: 50 * Giga);
        var ledger = new DonationLedger(
            _store.Donations, NodeId.FromPublicKey("self"u8), _folder.Root, _volumes, StoreFiles.Time);
        Assert.True(ledger.Donate(10 * Giga, _disk.At("a")).Accepted);
        _diagnostics = new DonationDiagnostics(ledger, _store);
    }

    public void Dispose()
    {
        _store.Dispose();
        _disk.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void MissingFolder_IsReported_UntilItReturns()
    {
        AssertDiagnostics();
        Directory.Move(_disk.At("a"), _disk.At("elsewhere"));
        AssertDiagnostics("donation-away");
        Directory.Move(_disk.At("elsewhere"), _disk.At("a"));
        AssertDiagnostics();
    }

    [Fact]
    public void MissingFolder_IsReported_WhileThreadPoolIsBusy()
    {
        AssertDiagnostics();
        Directory.Move(_disk.At("a"), _disk.At("elsewhere"));
        var (busy, found) = (new Lock(), new List<string>());
        var check = new Thread(() => found.AddRange(_diagnostics.Check(null).Select(one => one.Kind.Name)));

        lock (busy)
        {
            for (var item = 0; item < 1000; item++) ThreadPool.QueueUserWorkItem(_ => busy.EnterScope().Dispose());
            check.Start();
            check.Join();
        }

        Assert.Equal(["donation-away"], found);
    }

    [Fact]
    public void ReadOnlyForbiddenAndFullVolumes_HaveDistinctDiagnostics()
    {
        _volumes.Change(1, v => v with { NotWritableReason = "Read-only file system", IsReadOnly = true });
        AssertDiagnostics("disk-read-only");
        _volumes.Change(1, v => v with { NotWritableReason = "Permission denied", IsReadOnly = false });
        AssertDiagnostics("wrong-owner");
        _volumes.Change(1, v => v with { NotWritableReason = null, FreeBytes = Giga });
        AssertDiagnostics("disk-full");
        _volumes.Change(1, v => v with { FreeBytes = 50 * Giga });
        AssertDiagnostics();
    }

    private void AssertDiagnostics(params string[] names) =>
        Assert.Equal(names, _diagnostics.Check(null).Select(t => t.Kind.Name));
}
