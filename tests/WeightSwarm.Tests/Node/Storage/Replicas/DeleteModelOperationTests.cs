using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.Storage.Donations;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

/// <summary>A model is deleted at the owner's request, never because it was withdrawn.</summary>
public sealed class DeleteModelOperationTests : IAsyncDisposable
{
    private const long MonthMs = 30 * 86_400_000L;

    private readonly ReplicaRig _rig = new();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Delete_RemovesTrashAndPartialSlices_ButNotOtherHardLinks()
    {
        await _rig.RecordAsync(0);
        // The second slice stays incomplete.
        File.Delete(_rig.GetFilePath("d/c"));
        await _rig.ResumeAsync();
        _rig.Release(0);
        Directory.Delete(_rig.GetFilePath("d"), recursive: true);
        Assert.True(HardLink.TryCreate(_rig.GetFilePath("a"), _rig.At("link"), 5 * ScrubbedModel.Piece));
        await _rig.Queue.UnshareAsync(_rig.Key.Model, deleteFiles: true);
        await _rig.GetStepsAsync();
        _rig.AssertOrder("core: dropped", "engine: Remove");
        AssertDeleted();
        Assert.Equal(ScrubbedModel.Files[0].Content, await File.ReadAllBytesAsync(_rig.At("link")));
    }

    [Fact]
    public async Task Delete_LeavesFilesThatAreNotTheModels()
    {
        await _rig.HoldAsync(0, 1);
        await File.WriteAllTextAsync(_rig.GetFilePath("notes"), "mine");
        await _rig.Queue.UnshareAsync(_rig.Key.Model, deleteFiles: true);
        Assert.Equal(
            [_rig.GetFilePath("notes")], Directory.GetFiles(_rig.Key.Folder, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task Delete_InterruptedByACrash_IsFinished_AndNothingIsAdvertised()
    {
        await _rig.RecordAsync(0, 1);
        _rig.Store.Unshared.AddWithLocalRule(_rig.Key.Model);
        _rig.Store.Models.MarkForDeletion(_rig.Key.Model, DeletionOrder.Unshare);
        File.Delete(_rig.GetFilePath("a"));
        await _rig.ResumeAsync();
        await _rig.TickAsync();
        AssertDeleted();
        Assert.Empty(await _rig.GetStepsAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Delete_WhileTheDiskIsUnavailable_HappensWhenItReturns(bool isWithdrawn)
    {
        await PostponeDeletionAsync(isWithdrawn ? ListingState.WithdrawnByFounder : ListingState.Catalogued);

        Directory.Move(_rig.At("away"), _rig.Donation.Path);
        await _rig.TickAsync(60_000);

        AssertDeleted();
        Assert.Equal(["from this node: the owner ordered it"], _rig.ListErasures());
    }

    [Fact]
    public async Task PostponedDeletion_OfAModelThatIsListedAgain_IsDropped()
    {
        await PostponeDeletionAsync(ListingState.WithdrawnByFounder);
        await _rig.SetListingAsync(ListingState.Catalogued);
        await AssertComesBackAsync();
    }

    [Fact]
    public async Task PostponedDeletion_OfAModelThatIsAcceptedAgain_IsDropped()
    {
        await PostponeDeletionAsync(ListingState.Catalogued);
        _rig.Store.Unshared.Remove(_rig.Key.Model);
        await AssertComesBackAsync();
    }

    [Fact]
    public async Task PostponedDeletion_UnderASettingThatIsNowOff_IsDropped()
    {
        await PostponeDeletionAsync(ListingState.WithdrawnByFounder);
        _rig.Store.Models.MarkForDeletion(_rig.Key.Model, DeletionOrder.DeleteWithdrawn);
        await AssertComesBackAsync();
    }

    [Theory]
    [InlineData(0, ReleaseReason.Drain)]
    [InlineData(1, ReleaseReason.Shrink)]
    public async Task SmallerQuota_BeforeAWithdrawal_WaitsForTheOwnersDeadline(long quota, ReleaseReason reason)
    {
        await _rig.HoldAsync(0, 1);
        var ledger = _rig.Get<DonationLedger>();
        Assert.True(ledger.Donate(quota, _rig.Donation.Path).Accepted);
        await WithdrawAndWaitAsync();
        AssertBlocked(reason);

        Assert.True(ledger.Donate(quota, _rig.Donation.Path, _rig.Get<Clock>().Now.UnixMs + 1).Accepted);
        await WaitMonthsAsync();
        AssertDeleted();
    }

    [Fact]
    public async Task FullVolume_NeverDeletesAWithdrawnModel()
    {
        await _rig.HoldAsync(0, 1);
        ((FakeVolumes)_rig.Get<IVolumeInspector>()).Change(99, volume => volume with { FreeBytes = 0 });
        await WithdrawAndWaitAsync();
        AssertBlocked(ReleaseReason.LowSpace);
    }

    private async Task PostponeDeletionAsync(ListingState listing)
    {
        await _rig.HoldAsync(0, 1);
        await _rig.SetListingAsync(listing);
        Directory.Move(_rig.Donation.Path, _rig.At("away"));
        await _rig.TickAsync(60_000);
        _rig.Store.Unshared.AddWithLocalRule(_rig.Key.Model);
        await _rig.Queue.UnshareAsync(_rig.Key.Model, deleteFiles: true);
        Assert.Equal([_rig.Key], _rig.Store.Models.Flags.List(ModelFolderStateKey.Delete));
    }

    private async Task AssertComesBackAsync()
    {
        Directory.Move(_rig.At("away"), _rig.Donation.Path);
        await _rig.TickUntilAsync(() => _rig.Store.Models.Find(_rig.Key)?.Verified.Count == 2, "both slices found");
        _rig.AssertIntact();
    }

    private async Task WithdrawAndWaitAsync()
    {
        await _rig.SetListingAsync(ListingState.WithdrawnByCurator);
        await WaitMonthsAsync();
        await _rig.SetListingAsync(ListingState.WithdrawnByFounder);
        await WaitMonthsAsync();
    }

    private async Task WaitMonthsAsync()
    {
        for (var month = 0; month < 3; month++) await _rig.TickAsync(MonthMs);
    }

    private void AssertBlocked(ReleaseReason reason)
    {
        _rig.AssertIntact();
        Assert.Equal(new BlockedRelease(reason, SliceSet.All(2)), _rig.Loaded.BlockedDeletion);
    }

    private void AssertDeleted()
    {
        Assert.False(Directory.Exists(_rig.Key.Folder));
        Assert.Empty(_rig.Store.Models.List());
        Assert.Empty(_rig.Store.Entries.List());
        Assert.Empty(_rig.Store.Models.Flags.List(ModelFolderStateKey.Delete));
    }
}
