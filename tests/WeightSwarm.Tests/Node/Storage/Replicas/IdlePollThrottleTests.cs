using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

public sealed class IdlePollThrottleTests
{
    [Fact]
    [Trait("takes", "medium")]
    public async Task IdleNodeThatSkipsPolls_NoticesAMissingDiskAtTheNextOne()
    {
        await using var rig = new ReplicaRig(quota: 1_000_000_000, new LibtorrentEngineFactory());
        await rig.RecordManyAsync(600);
        var poller = rig.Get<ReplicaStatePoller>();
        // The second poll is the first to find nothing left to do.
        for (var poll = 0; poll < 2; poll++) await poller.RunAsync(default);

        Directory.Move(rig.Donation.Path, rig.At("unplugged"));
        await poller.RunAsync(default);

        Assert.Empty(rig.Get<ReplicaTable>().Models);
    }
}
