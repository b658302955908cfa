using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Swarm;

/// <summary>The core's work with 200 and with 2,000 held models, counted as allocated bytes.</summary>
public sealed class LargeCatalogueTests
{
    private const int Small = 200, Large = 2_000;

    [Fact]
    public void IdleTicks_AndQueriesForReaders_DoNotGrowWithTheCatalogue()
    {
        AssertGrowth(1, bench => bench.Ticks(10_000));
        AssertGrowth(1, bench => _ = (bench.Core.Snapshot, bench.Core.Held, bench.Core.Proposals));
    }

    [Fact]
    public void PlannerPass_GrowsLinearly() => AssertGrowth(12, bench =>
    {
        var before = bench.Core.Plan;
        bench.Handle(new CoreInput.CapacityChanged(1, 1, 1));
        bench.Ticks(TimingProfile.Real.PlanMs);
        Assert.NotSame(before, bench.Core.Plan);
    });

    [Fact]
    public void Start_GrowsLinearly()
    {
        var (small, large) = (CreateEntries(Small), CreateEntries(Large));
        Start(small);
        var limit = 12 * CountBytes(() => Start(small));
        Assert.InRange(CountBytes(() => Start(large)), 0, limit);
    }

    [Fact]
    public void OriginScheduler_ParsesEachAddressOnce()
    {
        var (bench, scheduler) = (Start(CreateEntries(Large)), new OriginCheckScheduler());
        var first = CountBytes(() => scheduler.TakeTasks(bench.Core.View!, bench.Now));
        var later = bench.Now.Plus(TimingProfile.Real.OriginStepMs);
        Assert.InRange(CountBytes(() => Assert.NotEmpty(scheduler.TakeTasks(bench.Core.View!, later))), 0, first / 5);
    }

    [Fact]
    public void Snapshot_KeepsItsSlices_WhileTheCoreChanges()
    {
        var bench = Start(CreateEntries(2));
        var before = bench.Core.Snapshot;
        var (damaged, dropped) = (before.Held.Keys.First(), before.Held.Keys.Last());

        bench.Handle(new CoreInput.SliceLost(damaged, 0));
        bench.Handle(new CoreInput.ModelNoLongerServed(dropped));
        Assert.Equal([KeyValuePair.Create(damaged, SliceSet.Create([1, 2, 3]))], bench.Core.Held);
        foreach (var slice in new[] { 1, 2, 3 }) bench.Handle(new CoreInput.SliceLost(damaged, slice));

        Assert.Empty(bench.Core.Held);
        Assert.Equal([SliceSet.All(4), SliceSet.All(4)], before.Held.Values);
    }

    private static void AssertGrowth(int factor, Action<CoreRig> work)
    {
        // The slack covers differences in what the runtime has optimised so far.
        var limit = factor * Measure(Small) + 20_000;
        Assert.InRange(Measure(Large), 0, limit);

        long Measure(int models)
        {
            var bench = Start(CreateEntries(models));
            // Let the quiet period after startup end.
            bench.Wait(TimingProfile.Real.StartupQuietMs);
            bench.Ticks(TimingProfile.Real.PlanMs + 1_000);
            return CountBytes(() => work(bench));
        }
    }

    private static long CountBytes(Action work)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        work();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    /// <summary>Loads stored entries, finds their slices and publishes the holdings, as the daemon does.</summary>
    private static CoreRig Start(List<WeightSwarm.Core.Protocol.Records.Record> entries)
    {
        var bench = new CoreRig(drill: false);
        bench.Publish(ReplicationPolicy.Default with { Copies = 1 });
        bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo([], "", "", false, "1", 1)));
        bench.Handle(new CoreInput.RecordsRestored([.. entries.Select(entry => entry.Bytes)]));
        foreach (var entry in entries)
            bench.Handle(new CoreInput.HeldSlicesReported(new Hash256(entry.Subject), SliceSet.All(4), InPlace: false));
        bench.Handle(new CoreInput.StartupLoadCompleted());
        bench.Ticks(100);
        Assert.Equal(entries.Count, bench.Core.View!.Models.Count(model => model.Holders.Length == 1));
        return bench;
    }

    private static List<WeightSwarm.Core.Protocol.Records.Record> CreateEntries(int count) =>
    [
        .. Enumerable.Range(0, count)
            .Select(number => TestRecords.EntryValue($"org/m{number}") with
            {
                ModelId = Hash256.Compute(BitConverter.GetBytes(number)),
                Origin = $"https://hub.example/org/m{number}/resolve/main/",
            })
            .Select(entry => TestRecords.CreateSigned(
                TestRecords.Founder, RecordKind.Entry, entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(entry),
                GossipRecordSet.CatalogueTtlMs)),
    ];
}
