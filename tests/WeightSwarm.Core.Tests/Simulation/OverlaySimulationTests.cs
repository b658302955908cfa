using WeightSwarm.Simulation.Overlay;
using WeightSwarm.Simulation.Reports;

namespace WeightSwarm.Tests.Simulation;

/// <summary>
/// Gossip targets in simulated time, at sizes that run in seconds. For larger ones: tests/simulate overlay.
/// </summary>
public sealed class OverlaySimulationTests
{
    private const long Million = 1_000_000;

    /// <summary>
    /// Reach is averaged over seeds: one node in 1,000 may lose all its neighbours and get the record minutes later.
    /// </summary>
    [Theory]
    [InlineData(100, 5, 1_000)]
    [Trait("takes", "medium")]
    public void Broadcast_ReachesAllNodesInTime_AndSurvivorsAfterACrash(int nodes, int seeds, long p99Ms)
    {
        var reached = 0L;
        for (var seed = 1; seed <= seeds; seed++)
        {
            var figures = CreateFigures();
            SpreadTrial.Run((ulong)seed, nodes, 30, figures, null);
            Assert.InRange(figures["broadcast p99 ms"], 1, p99Ms);
            Assert.Equal(Million, figures["broadcast reached in 5 s, per million"]);
            Assert.Equal(Million, figures["after 30 % crash: reached in 5 min, per million"]);
            Assert.InRange(figures["redundant pushes per 1000"], 0, 500);
            reached += figures["after 30 % crash: reached in 5 s, per million"];
        }
        Assert.InRange(reached / seeds, 999_000, Million);
    }

    [Fact]
    [Trait("takes", "long")]
    public void Broadcast_ToAThousandNodes_ArrivesInTime() =>
        Broadcast_ReachesAllNodesInTime_AndSurvivorsAfterACrash(nodes: 1_000, seeds: 2, p99Ms: 2_000);

    [Fact]
    public void Broadcast_AfterHalfOfTheNodesCrash_ReachesSurvivors()
    {
        var figures = CreateFigures();
        SpreadTrial.Run(1, 100, 50, figures, null);
        Assert.Equal(Million, figures["after 50 % crash: reached in 5 min, per million"]);
    }

    [Fact]
    [Trait("takes", "long")]
    public void PartitionOfOneDay_ConvergesWithinFiveMinutes()
    {
        var figures = CreateFigures();
        HealTrial.Run(1, 60, figures, null);
        Assert.InRange(figures["s to equal views"], 0, 300);
        // Per 1,000 missing bytes, most seeds push under the target of 1,200. Concurrent pushes would reach 3,500.
        Assert.InRange(figures["pushed bytes per 1000 of the least"], 1_000, 1_500);
        Assert.Equal(0, figures["offences"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Newcomer_SyncsQuickly_AndReceivesEachRecordOnce(bool renewed)
    {
        var figures = CreateFigures();
        JoinTrial.Run(1, 3_000, renewed, figures, null);
        Assert.InRange(figures["ms until it knows them"], 1, 30_000);
        var bytes = figures["bytes of the records"];
        Assert.InRange(figures["bytes received until then"], bytes, bytes * 11 / 10);
        Assert.InRange(figures["bytes sent until then"], 0, bytes / 20);
        Assert.Equal(0, figures["offences"]);
    }

    [Fact]
    [Trait("takes", "medium")]
    public void RenewingLeases_CostsFarLessThanRepublishing()
    {
        var figures = CreateFigures();
        LeaseTrial.Run(1, 12, figures, null);
        Assert.InRange(
            figures["renewed: bytes per node and day"], 1, figures["anew: bytes per node and day"] / 7);
        Assert.InRange(figures["renewed: records lacking after a day away"], 11, 11);
        Assert.InRange(figures["anew: records lacking after a day away"], 11 * 13, 11 * 13);
        Assert.InRange(figures["renewed: ms until it has them"], 1, 30_000);
        Assert.Equal(0, figures["offences"]);
    }

    [Fact]
    public void Reconciliation_CostsLittle_WhenNothingOrLittleDiffers()
    {
        var figures = CreateFigures();
        ReconcileTrial.Run(1, 10_000, figures);
        Assert.InRange(figures["leases: equal, bytes"], 1, 400);
        Assert.InRange(figures["catalogue: equal, bytes"], 1, 400);
        Assert.InRange(figures["leases: a day with 100 missed, bytes"], 1, 3_000 + 40 * 100);
        Assert.InRange(figures["leases: a day with 1000 missed, bytes"], 1, 3_000 + 40 * 1_000);
    }

    /// <summary>
    /// An active network sends more than an idle one, and none of its traffic counts as a protocol violation.
    /// </summary>
    [Fact]
    [Trait("takes", "medium")]
    public void Traffic_IsHigherWhenActiveThanWhenIdle()
    {
        var figures = CreateFigures();
        TrafficTrial.Run(3, 24, figures, null);
        const string each = "bytes per node and second";
        Assert.InRange(figures[$"silence: {each}"], 1, figures[$"life: {each}"] - 1);
        Assert.Equal(0, figures["offences"]);
    }

    /// <summary>The core used for the memory measurement must accept every record it is given.</summary>
    [Fact]
    public void StateTrial_LoadsEveryRecord()
    {
        var figures = CreateFigures();
        StateTrial.Run(3, 200, figures);
        Assert.Equal((201, 20), (figures["nodes in the view"], figures["models in the view"]));
        Assert.Equal(1 + 20 + 200 * 4, figures["records"]);
    }

    [Fact]
    public void SameSeed_GivesSameResults()
    {
        var (first, second, other) = (CreateFigures(), CreateFigures(), CreateFigures());
        SpreadTrial.Run(7, 50, 30, first, null);
        SpreadTrial.Run(7, 50, 30, second, null);
        SpreadTrial.Run(8, 50, 30, other, null);
        Assert.Equal(first, second);
        Assert.NotEqual(first, other);
    }

    [Theory]
    [InlineData("overlay", "--nodes", "5")]
    [InlineData("overlay", "--only", "nothing")]
    [InlineData("overlay", "--seeds")]
    public void CommandLine_InvalidOptions_AreRejected(params string[] args)
    {
        var (output, errors) = (new StringWriter(), new StringWriter());
        Assert.Equal(2, CommandLine.Run(args, output, errors));
        Assert.Contains("usage: tests/simulate overlay", errors.ToString(), StringComparison.Ordinal);
    }

    private static SortedDictionary<string, long> CreateFigures() => new(StringComparer.Ordinal);
}
