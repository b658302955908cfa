using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Simulation.Churn;

namespace WeightSwarm.Tests.Simulation;

/// <summary>Replication under churn. Use `tests/simulate churn` for larger networks.</summary>
public sealed class ChurnTests
{
    private static readonly ChurnSettings _small = new() { Nodes = 100, Slices = 1_000, Days = 60 };

    [Fact]
    public void SixtyDaysOfChurn_LosesNothing_WithTheLeastTraffic()
    {
        var ours = Measure(_small, "ours");
        var atOnce = Measure(_small with { Slices = 100, Days = 20 }, "at-once");
        var byFreeSpace = Measure(_small, "by-free-space");

        Assert.Equal(0, ours["slices lost"]);
        // A new network has no surplus copies yet; over a year the ratio is 1.06.
        Assert.InRange(ours["traffic / destroyed, per mille"], 1, 1_450);
        Assert.InRange(ours["mean copies, hundredths"], 500, 580);
        Assert.InRange(ours["copies p99"], 5, 8);
        Assert.InRange(ours["0 online, per million of slice-hours"], 0, 1_000);
        Assert.True(atOnce["traffic / destroyed, per mille"] > 10 * ours["traffic / destroyed, per mille"]);
        Assert.True(byFreeSpace["traffic / destroyed, per mille"] > ours["traffic / destroyed, per mille"] * 5 / 4);
        Assert.True(byFreeSpace["copies most"] > 2 * ours["copies most"]);
    }

    [Fact]
    public void ThirtyPercentLeavePermanently_OnlySlicesWithoutHoldersAreLost()
    {
        var setting = _small with { Scenario = ChurnScenario.Lose30, Days = 24 };

        var figures = Measure(setting, "ours");

        Assert.InRange(figures["slices lost at one blow"], 0, 10);
        Assert.Equal(figures["slices lost at one blow"], figures["slices lost"]);
        Assert.InRange(figures["h to N copies after the story"], 72, 15 * 24);
    }

    [Fact]
    public void ChurnWorld_CountsCopiesLikeTheDaemon()
    {
        var setting = _small with { Slices = 400, Scenario = ChurnScenario.Outage, Days = 12 };
        DaemonPolicy? policy = null;
        var world = new ChurnWorld(setting, 7, w => policy = new DaemonPolicy(w));
        var (deficits, struck) = (0, 0);
        // Sample normal operation, the hours after the outage, and the hours after nodes have been offline for a day.
        var outageHour = setting.IncidentMs / ChurnSettings.Hour;
        foreach (var ms in GetSampleTimes(0, 100, 7).Concat(GetSampleTimes(outageHour, 30, 1))
            .Concat(GetSampleTimes(outageHour + 24, 30, 1)))
        {
            world.RunTo(ms);
            deficits += Compare(world, policy!);
            struck += world.Slices.Sum(s => s.InCorrelatedFailure);
        }

        Assert.True(deficits > 20, $"only {deficits} deficits were seen");
        Assert.True(struck > 200, $"only {struck} copies were affected by a correlated failure");
    }

    private static IEnumerable<long> GetSampleTimes(long hour, int count, int tenths) => Enumerable.Range(1, count)
        .Select(i => hour * ChurnSettings.Hour + i * tenths * 6 * ChurnSettings.Minute);

    /// <summary>
    /// Compares every slice with Core's counter, and the ranks of the top candidates for each open deficit.
    /// </summary>
    private static int Compare(ChurnWorld world, DaemonPolicy policy)
    {
        var view = BuildView(world);
        var counter = new SliceReplicaCounter(view, world.Now);
        var orders = new RendezvousOrderCache(world);
        foreach (var model in view.Models)
            for (var slice = 0; slice < model.Entry.Slices; slice++)
            {
                var number = world.Catalogue.GetModelNumber(model.Entry.ModelId) * world.Setting.SlicesPerModel + slice;
                var (counted, own) = (counter.TallySlice(model, slice), policy.GetTally(number));
                Assert.Equal((counted.Counts, counted.Need, counted.Urgency), (own.Counts, own.Need, own.Urgency));
                Assert.Equal(counted.Need > 0, policy.Open.ContainsKey(number));
            }
        foreach (var number in policy.Open.Keys) CompareRanks(world, policy, orders, view, number);
        return policy.Open.Count;
    }

    private static void CompareRanks(
        ChurnWorld world, DaemonPolicy policy, RendezvousOrderCache orders, SwarmView view, int number)
    {
        var order = orders.GetOrder(number).Where(n => policy.IsEligible(world.Nodes[n], number)).Take(3).ToList();
        for (var rank = 0; rank < order.Count; rank++)
        {
            var own = new LocalPlannerInput
            {
                FreeBytes = world.Nodes[order[rank]].FreeBytes,
                DonatedBytes = world.Nodes[order[rank]].DonatedBytes,
                Fetching = ImmutableSortedDictionary<Hash256, SliceSet>.Empty,
                Held = ImmutableSortedDictionary<Hash256, SliceSet>.Empty,
            };
            var index = new PlannerNodeTable(view with { Self = world.Nodes[order[rank]].Id }, world.Now);
            var entry = world.Catalogue.GetEntry(number);
            var model = view.Models.Single(m => m.Entry.ModelId == entry.ModelId);
            var slice = number % world.Setting.SlicesPerModel;
            new ModelReplicaCounter(index, model).Count(slice, withOwnClaim: false);
            var takers = new ReplicaPlacementRanker(index, own);
            takers.SelectGroup(entry, slice);
            Assert.Equal(rank, takers.Count(ChurnSettings.SliceBytes).Rank);
        }
    }

    private static SortedDictionary<string, long> Measure(ChurnSettings setting, string policy) =>
        ChurnRun.Measure(setting, 1, policy, ChurnRun.Policies.Single(p => p.Name == policy).Make).Figures;

    /// <summary>Builds the view that any node in the world would have.</summary>
    private static SwarmView BuildView(ChurnWorld world) => new()
    {
        Version = 1,
        Self = new NodeId(Hash256.Compute("nobody"u8)),
        Policy = world.Setting.Policy,
        EpochSalt = ChurnCatalogue.Salt,
        Nodes = world.Nodes.Where(n => !n.IsForgotten)
            .ToImmutableSortedDictionary(n => n.Id, n => new NetworkMemberSnapshot
            {
                Id = n.Id,
                DonatedBytes = n.DonatedBytes,
                FreeBytes = n.PublishedFreeBytes,
                AbsentSinceMs = n.IsPresent ? null : n.OffSinceMs,
            }),
        Models = [.. world.Catalogue.Entries.OrderBy(e => e.ModelId).Select(e => BuildModelView(world, e))],
    };

    private static ModelReplicationSnapshot BuildModelView(ChurnWorld world, Entry entry)
    {
        var first = world.Catalogue.GetModelNumber(entry.ModelId) * world.Setting.SlicesPerModel;
        var slices = Enumerable.Range(0, entry.Slices).ToList();
        var holders = slices.SelectMany(s => world.Slices[first + s].Holders.Select(h => (Holder: h, Slice: s)))
            .GroupBy(h => world.Nodes[h.Holder].Id).OrderBy(g => g.Key)
            .Select(g => new ModelSlicesOnNode(
                g.Key, SliceSet.Create(g.Select(h => h.Slice)), SliceSet.Empty, InPlace: false));
        var claims = slices.SelectMany(s => world.Slices[first + s].Claims
            .Select(c => new SliceFetchAnnouncement(world.Nodes[c.Fetcher].Id, s, 0, c.Score, c.Percent,
                c.Source >= 0 ? world.NowMs : c.ProgressAtMs))
            .OrderBy(c => c.Node));
        return new ModelReplicationSnapshot(entry, [.. holders], [.. claims]);
    }
}
