using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Simulation.Churn;

namespace WeightSwarm.Tests.Simulation;

/// <summary>Replication under churn. Use `tests/simulate churn` for larger networks.</summary>
public sealed class ChurnTests
{
    private static readonly ChurnSettings _small = new() { Nodes = 100, Slices = 1_000, Days = 60 };

    [Fact]
    [Trait("takes", "soak")]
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
    public void MixedModels_UnderChurn_StayWholeAndSaferThanInGroups()
    {
        var setting = ChurnSettings.Mixed with { Nodes = 40, Slices = 2_000, Days = 60 };

        var ours = Measure(setting, "ours");
        var groups = new ChurnWorld(setting, 1, world => new GroupPolicy(world));
        groups.Survey.Sample(groups);

        const string LargeLost = "30 % gone: 400 GiB lost, per million";
        Assert.Equal(0, ours["models lost"]);
        Assert.True(ours["copies made"] > 500, $"seed 1: only {ours["copies made"]} copies were made");
        Assert.InRange(ours[LargeLost], 1, 10_000);
        Assert.InRange(ours["whole copies of all, hundredths"], 470, 600);
        Assert.True(groups.Survey.GetMeans().Single(mean => mean.Name == LargeLost).Mean > 5 * ours[LargeLost]);
    }

    [Fact]
    [Trait("takes", "long")]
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

    /// <summary>Compares every slice with Core's counter, and returns the number of deficits.</summary>
    private static int Compare(ChurnWorld world, RepairPolicy policy)
    {
        var view = new ChurnViews(world).Build(new NodeId(Hash256.Compute("nobody"u8)), world.Catalogue.Models);
        var counter = new SliceReplicaCounter(view, world.Now);
        var deficits = 0;
        foreach (var model in view.Models)
            for (var slice = 0; slice < model.Entry.Slices; slice++)
            {
                var number = world.Catalogue.GetModel(model.Entry.ModelId).FirstSlice + slice;
                var (counted, own) = (counter.CountSlice(model, slice).Tally, policy.GetTally(number));
                Assert.Equal((counted.Counts, counted.Need, counted.Urgency), (own.Counts, own.Need, own.Urgency));
                if (counted.Need > 0) deficits++;
            }
        return deficits;
    }

    private static SortedDictionary<string, long> Measure(ChurnSettings setting, string policy) =>
        ChurnRun.Measure(setting, 1, policy, ChurnRun.Policies.Single(p => p.Name == policy).Make).Figures;
}
