using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

/// <summary>How the replica loop's work grows with the number of local models, measured in allocated bytes.</summary>
[Collection(MemoryMeasuringTests.Name)]
public sealed class ManyReplicasTests
{
    private const int Few = 200, Many = 2000, Polls = 20;

    [Fact]
    [Trait("takes", "medium")]
    public async Task TenTimesTheModels_CostTenTimesAsMuchToLoad_AndLittleMoreWhenIdle()
    {
        var (few, many) = (await MeasureAsync(Few), await MeasureAsync(Many));

        Assert.InRange(many.Load, few.Load, few.Load * 12);
        Assert.InRange(many.Idle, 1, few.Idle * 4);
    }

    [Fact]
    [Trait("takes", "medium")]
    public async Task TenTimesTheModels_CostTenTimesAsMuchToRecover()
    {
        var (few, many) = (await MeasureRecoveryAsync(50), await MeasureRecoveryAsync(500));

        Assert.InRange(many, few, few * 12);
    }

    private static async Task<long> MeasureRecoveryAsync(int models)
    {
        await using var rig = new ReplicaRig(quota: 1_000_000_000, new LibtorrentEngineFactory());
        await rig.RecordManyAsync(models, hasOnlyEntries: true);
        await rig.ResumeAsync();

        var start = GC.GetTotalAllocatedBytes(precise: true);
        await rig.Get<UnrecordedReplicaFinder>().SearchAsync(default);
        await rig.Queue.ReconcileAsync();
        foreach (var replica in rig.Get<ReplicaTable>().Models.Values)
            await rig.WaitUntilAsync(() => !replica.Held.IsEmpty, "the model to be verified");
        Assert.Equal(models, rig.Get<ReplicaTable>().Count);
        return GC.GetTotalAllocatedBytes(precise: true) - start;
    }

    private static async Task<(long Load, long Idle)> MeasureAsync(int models)
    {
        await using var rig = new ReplicaRig(quota: 1_000_000_000, new LibtorrentEngineFactory());
        await rig.RecordManyAsync(models);
        var (table, poller) = (rig.Get<ReplicaTable>(), rig.Get<ReplicaStatePoller>());

        var start = GC.GetTotalAllocatedBytes(precise: true);
        await poller.ReconcileAsync(default);
        await poller.RunAsync(default);
        var load = GC.GetTotalAllocatedBytes(precise: true) - start;
        Assert.Equal(models, table.Models.Values.Count(each => each is { IsSettled: true, IsDeduplicated: true }));

        await poller.RunAsync(default);
        await rig.GetStepsAsync();
        start = GC.GetTotalAllocatedBytes(precise: true);
        for (var poll = 0; poll < Polls; poll++) await poller.RunAsync(default);
        return (load, GC.GetTotalAllocatedBytes(precise: true) - start);
    }
}
