using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Storage.Donations;

/// <summary>A volume with a reserve of 20 MB, of which the owner has taken 1 MB. 4 MB were deleted for that.</summary>
public sealed class UnfreedSpaceTrackerTests : IDisposable
{
    private const long MB = 1_000_000;

    private readonly TempFolder _folder = new();
    private readonly FakeVolumes _volumes = new();
    private readonly NodeStore _store;
    private readonly Guid _first, _second;
    private DonationLedger _ledger;

    public UnfreedSpaceTrackerTests()
    {
        _store = NodeStore.Open(Directory.CreateDirectory(_folder.At("state")).FullName, TimeProvider.System);
        _volumes.Add(_folder.Root, device: 1, total: 1000 * MB, free: 19 * MB);
        _ledger = CreateLedger();
        _first = _ledger.Donate(100 * MB, _folder.At("first")).Donation!.Id;
        _second = _ledger.Donate(100 * MB, _folder.At("second")).Donation!.Id;
        _ledger.Unfreed.OnDeleted(_ledger.GetStatus(_first)!, 4 * MB);
    }

    [Fact]
    public void DeletionThatFreesNothing_IsNotRepeated_InAnyFolderOfTheVolume_OrAfterARestart()
    {
        Assert.Equal(4 * MB, SetFree(19 * MB).UnfreedBytes);
        _ledger = CreateLedger();
        Assert.Equal(-3 * MB, SpaceToFreeCalculator.GetExcessBytes(SetFree(19 * MB)));
        Assert.Equal(-3 * MB, SpaceToFreeCalculator.GetExcessBytes(_ledger.GetStatus(_second)!));
    }

    [Fact]
    public void SpaceThatAppearsLate_WhileTheOwnerKeepsWriting_ResumesDeletion()
    {
        Assert.Equal(4 * MB, SetFree(5 * MB).UnfreedBytes);
        Assert.Equal(12 * MB, SpaceToFreeCalculator.GetExcessBytes(SetFree(8 * MB)));
        _ledger = CreateLedger();
        Assert.Equal(0, SetFree(8 * MB).UnfreedBytes);
    }

    [Fact]
    public void OwnersTemporaryFiles_DoNotAddUpToFreedSpace()
    {
        for (var i = 0; i < 10; i++) Assert.Equal(4 * MB, SetFree((18 + i % 2) * MB).UnfreedBytes);
    }

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    private DonationLedger CreateLedger() =>
        new(_store.Donations, NodeId.FromPublicKey("self"u8), _folder.At("state"), _volumes, TimeProvider.System);

    private DonationStatus SetFree(long bytes)
    {
        _volumes.Change(1, volume => volume with { FreeBytes = bytes });
        _ledger.Unfreed.Update(_ledger.GetStatus(_first)!);
        return _ledger.GetStatus(_first)!;
    }
}
