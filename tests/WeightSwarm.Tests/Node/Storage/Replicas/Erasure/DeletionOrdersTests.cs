using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Tests.Node.Networking.Manifests;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

public sealed class DeletionOrdersTests : IAsyncLifetime
{
    private readonly ReplicaRig _rig = new();

    public async ValueTask InitializeAsync()
    {
        _rig.Core = PeerHoldingsRig.CreateCaughtUpCore(_rig.Content.Entry);
        SetListing(ListingState.WithdrawnByFounder);
        await _rig.RecordAsync(0, 1);
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData("the setting is off")]
    [InlineData("only a curator has withdrawn it")]
    [InlineData("it is pinned")]
    [InlineData("it is offered again")]
    [InlineData("the owner has its files")]
    public async Task DeleteWithdrawn_OfAModelThatTheSettingSpares_IsRevoked(string change)
    {
        await OrderAsync(DeletionOrder.DeleteWithdrawn);

        if (change == "the setting is off") _rig.Configure(SettingTable.DeleteWithdrawn, isOn: false);
        else if (change == "only a curator has withdrawn it") SetListing(ListingState.WithdrawnByCurator);
        else if (change == "it is pinned") _rig.Store.Pins.Set(_rig.Key.Model, isPinned: true);
        else if (change == "it is offered again") _rig.Store.Offers.Save([new PendingOffer(_rig.Content.Entry, 1)]);
        else _rig.Store.Models.Add(_rig.Key with { Folder = _rig.At("mine") }, donation: null, []);

        Assert.Equal(DeletionOrderState.Revoked, await CheckAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Order_ThatDependsOnTheCatalogue_WaitsWhileTheNodeIsBehind(bool isBySetting)
    {
        await OrderAsync(isBySetting ? DeletionOrder.DeleteWithdrawn : DeletionOrder.UnshareWithdrawn);

        _rig.Core = PeerHoldingsRig.CreateCore(_rig.Content.Entry, PeerCopy.Good, PeerCopy.Good);

        Assert.Equal(DeletionOrderState.Undecided, await CheckAsync());
    }

    [Fact]
    public async Task PostponedDeletion_OfAModelThatIsProposedAgain_IsRevoked()
    {
        await OrderAsync(DeletionOrder.UnshareWithdrawn);

        SetListing(ListingState.Proposed);

        Assert.Equal(DeletionOrderState.Revoked, await CheckAsync());
    }

    private void SetListing(ListingState state) => _rig.Listing = _rig.Listing with { State = state };

    private async Task OrderAsync(DeletionOrder order)
    {
        _rig.Configure(SettingTable.DeleteWithdrawn, isOn: true);
        _rig.Store.Unshared.AddWithLocalRule(_rig.Key.Model);
        _rig.Store.Models.MarkForDeletion(_rig.Key.Model, order);
        Assert.Equal(DeletionOrderState.InForce, await CheckAsync());
    }

    private Task<DeletionOrderState> CheckAsync() =>
        _rig.Get<DeletionOrders>().CheckAsync(_rig.Key, isPostponed: true, CancellationToken.None);
}
