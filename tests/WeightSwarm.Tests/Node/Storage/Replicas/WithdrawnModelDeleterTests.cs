using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.Networking.Manifests;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

public sealed class WithdrawnModelDeleterTests
{
    private const ListingState Withdrawn = ListingState.WithdrawnByFounder, Listed = ListingState.Catalogued;

    [Theory]
    [InlineData(Withdrawn, Withdrawn, true)]
    [InlineData(Listed, Withdrawn, false)]
    [InlineData(Withdrawn, Listed, false)]
    public async Task Model_IsDeleted_OnlyIfWithdrawnInTwoPassesAndAtItsTurn(
        ListingState inFirstPass, ListingState atItsTurn, bool isDeleted)
    {
        await using var rig = new ReplicaRig();
        await rig.HoldAsync(0, 1);
        await rig.SetListingAsync(Withdrawn);
        rig.Core = PeerHoldingsRig.CreateCaughtUpCore(rig.Content.Entry);
        rig.Configure(SettingTable.DeleteWithdrawn, isOn: true);
        var (swarm, states) = (rig.Get<SwarmHandle>(), new Queue<ListingState>([inFirstPass, Withdrawn, atItsTurn]));
        var listings = new ListingLookup(swarm, (_, _) => rig.Listing with { State = states.Dequeue() });
        using var deleter = new WithdrawnModelDeleter(
            new DeletionOrders(rig.Store, rig.Get<LiveSettings>(), swarm, listings), swarm, rig.Store, rig.Queue,
            rig.Get<UnshareOperation>(), rig.Get<Clock>());

        for (var pass = 0; pass < 2; pass++) await PeriodicLoopSteps.RunPassAsync(deleter, CancellationToken.None);

        Assert.Equal(isDeleted, !File.Exists(rig.GetFilePath("a")));
    }
}
