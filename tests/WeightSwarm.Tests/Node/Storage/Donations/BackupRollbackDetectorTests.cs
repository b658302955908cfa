using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Storage.Donations;

public sealed class BackupRollbackDetectorTests : IDisposable
{
    private readonly TempFolder _state = new(), _disk = new();
    private readonly FakeVolumes _volumes = new();
    private readonly NodeStore _store;
    private readonly DonationLedger _ledger;
    private readonly BackupRollbackDetector _counter;
    private readonly Guid _id;

    public BackupRollbackDetectorTests()
    {
        _store = StoreFiles.Open(_state);
        _volumes.Add(_disk.Root, device: 1, total: 1_000_000_000, free: 1_000_000_000);
        _ledger = new DonationLedger(
            _store.Donations, NodeId.FromPublicKey("self"u8), _state.Root, _volumes, StoreFiles.Time);
        _counter = new BackupRollbackDetector(_store.Donations, _ledger);
        _id = _ledger.Donate(1_000_000, _disk.Root).Donation!.Id;
        _counter.Update(Status);
    }

    private DonationStatus Status => _ledger.GetStatus(_id)!;

    private string Marker => DonationMarkerFile.GetPath(_disk.Root);

    public void Dispose()
    {
        _store.Dispose();
        _disk.Dispose();
        _state.Dispose();
    }

    [Fact]
    public void Update_WritesTheMarkerOnlyAfterAChange()
    {
        _counter.Update(Status);
        Assert.Equal(1, Status.Generation);
        _counter.MarkChanged(_id);
        _counter.Update(Status);
        Assert.Equal((2, FolderVersionComparison.InStep), (Status.Generation, _counter.Compare(Status)));
    }

    [Fact]
    public void StaleDatabase_IsReportedUntilAccepted()
    {
        var (min, max) = _store.Donations.GetGenerations(_id);
        _counter.IncrementBeforeDeletion(_id);
        _store.Donations.SaveGenerations(_id, min, max);
        Assert.Equal(FolderVersionComparison.NewerThanDatabase, _counter.Compare(Status));
        _counter.Accept(Status);
        Assert.Equal(FolderVersionComparison.InStep, _counter.Compare(Status));
    }

    [Fact]
    public void RolledBackDisk_IsNotHiddenByAnIncrement_AndNothingMayBeDeleted()
    {
        var snapshot = File.ReadAllBytes(Marker);
        _counter.IncrementBeforeDeletion(_id);
        File.WriteAllBytes(Marker, snapshot);
        _counter.MarkChanged(_id);
        _counter.Update(Status);
        Assert.Throws<IOException>(() => _counter.IncrementBeforeDeletion(_id));
        Assert.Equal(FolderVersionComparison.OlderThanDatabase, _counter.Compare(Status));
    }

    [Fact]
    public void CrashBeforeTheMarkerIsWritten_IsNotARollback()
    {
        _store.Donations.SaveGenerations(_id, Status.Generation, Status.Generation + 1);
        Assert.Equal(FolderVersionComparison.InStep, _counter.Compare(Status));
    }

    [Fact]
    public void RolledBackReadOnlyDisk_IsReportedOnce()
    {
        var snapshot = File.ReadAllBytes(Marker);
        _counter.IncrementBeforeDeletion(_id);
        File.WriteAllBytes(Marker, snapshot);
        _volumes.Change(1, volume => volume with { NotWritableReason = "Read-only file system", IsReadOnly = true });
        _counter.Accept(Status);
        _counter.Update(Status);
        Assert.Equal(FolderVersionComparison.InStep, _counter.Compare(Status));
        Assert.Equal(snapshot, File.ReadAllBytes(Marker));
    }
}
