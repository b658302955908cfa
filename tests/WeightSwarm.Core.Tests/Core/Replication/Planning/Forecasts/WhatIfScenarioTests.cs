using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Forecasts;

namespace WeightSwarm.Tests.Core.Replication.Planning.Forecasts;

public sealed class PlanWhatIfTests
{
    private const long Slice = 64 << 20;

    [Fact]
    public void Parse_ValidForms_Succeeds()
    {
        Assert.Equal(new WhatIfScenario.RandomNodeLoss(30), WhatIfScenario.Parse("lose 30%"));
        Assert.Equal(new WhatIfScenario.RandomNodeLoss(1), WhatIfScenario.Parse(" LOSE 1 % "));
        Assert.Equal(new WhatIfScenario.ReplicaTargetChange(4), WhatIfScenario.Parse("copies=4"));
        Assert.Equal(new WhatIfScenario.ReplicaTargetChange(64), WhatIfScenario.Parse("copies = 64"));
        Assert.Equal(new WhatIfScenario.NodeDeparture("abcdefgh"), WhatIfScenario.Parse("leave abcdefgh"));
        Assert.Equal(new WhatIfScenario.NodeDeparture("attic pi"), WhatIfScenario.Parse("leave attic pi"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("lose 30")]
    [InlineData("lose 0%")]
    [InlineData("lose 100%")]
    [InlineData("lose -1%")]
    [InlineData("lose")]
    [InlineData("copies=0")]
    [InlineData("copies=65")]
    [InlineData("copies 4")]
    [InlineData("copies=")]
    [InlineData("leave")]
    [InlineData("what")]
    public void Parse_InvalidText_ReturnsNull(string text) => Assert.Null(WhatIfScenario.Parse(text));

    private static SwarmFixture CreateSwarm(
        int copies, int nodes, int slices = 2, long free = 100 * SwarmFixture.Gigabyte)
    {
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, slices)).Nodes(1, nodes, free);
        for (var node = 1; node <= copies; node++) swarm.Holds(node, [.. Enumerable.Range(0, slices)]);
        return swarm;
    }

    [Fact]
    public void HolderLeaves_OthersRepairTheModel()
    {
        var report = WhatIfReport.ForLeaving(CreateSwarm(3, 5).SeenBy(1), SwarmFixture.Id(1), SwarmFixture.Now);
        var model = Assert.Single(report.Models);
        Assert.Equal((3, 2, 3, ModelLossRisk.Thin, 2 * Slice, 0L), Summarise(model));
        Assert.Equal((1, 1, 1), (report.Draws, report.NodesGone, report.Worst.Thin));
    }

    [Fact]
    public void OnlyHolderLeaves_ModelIsLostAndNothingIsCopied()
    {
        var report = WhatIfReport.ForLeaving(CreateSwarm(1, 5).SeenBy(1), SwarmFixture.Id(1), SwarmFixture.Now);
        Assert.Equal((1, 0, 0, ModelLossRisk.Lost, 0L, 6 * Slice), Summarise(Assert.Single(report.Models)));
    }

    [Fact]
    public void HolderLeaves_WithoutSpaceElsewhere_ReportsUnplacedBytes()
    {
        // One other node, with space for both slices until it declines the model.
        var swarm = CreateSwarm(3, 3, free: 0).Node(4, free: 2 * Slice);
        var report = WhatIfReport.ForLeaving(swarm.SeenBy(2), SwarmFixture.Id(1), SwarmFixture.Now);
        Assert.Equal((3, 2, 3, ModelLossRisk.Thin, 2 * Slice, 0L), Summarise(Assert.Single(report.Models)));
        swarm.Declining(4, new ModelDeclineRule { Licence = "MIT" });
        report = WhatIfReport.ForLeaving(swarm.SeenBy(2), SwarmFixture.Id(1), SwarmFixture.Now);
        Assert.Equal((3, 2, 2, ModelLossRisk.Thin, 0L, 2 * Slice), Summarise(Assert.Single(report.Models)));
    }

    [Fact]
    public void HigherTarget_AddsCopies_ExceptForEntriesWithTheirOwnTarget()
    {
        var swarm = CreateSwarm(3, 6).With(SwarmFixture.Model(1, 1, copies: 1)).Holding(1, [0], [], model: 1);
        var report = WhatIfReport.ForCopies(swarm.SeenBy(1), 5, SwarmFixture.Now);
        Assert.Equal((3, 3, 5, ModelLossRisk.Thin, 4 * Slice, 0L), Summarise(report.Models[0]));
        Assert.Equal((1, 1, 1, ModelLossRisk.Safe, 0L, 0L), Summarise(report.Models[1]));
        Assert.Equal(0, WhatIfReport.ForCopies(swarm.SeenBy(1), 2, SwarmFixture.Now).Worst.BytesToCopy);
    }

    [Fact]
    public void DrawLostNodes_IsDeterministicPerSeed_AndRoundsThePercentageUp()
    {
        var view = CreateSwarm(3, 10).SeenBy(1);
        var first = WhatIfScenario.DrawLostNodes(view, 25, seed: 7, draw: 0, SwarmFixture.Now);
        Assert.Equal(3, first.Length);
        Assert.Equal(first.ToArray(), WhatIfScenario.DrawLostNodes(view, 25, 7, 0, SwarmFixture.Now).ToArray());
        var drawn = Enumerable.Range(0, 100)
            .SelectMany(d => WhatIfScenario.DrawLostNodes(view, 25, 7, d, SwarmFixture.Now))
            .ToList();
        // Every node is drawn, including the viewer: 30 times in 100 on average, sigma 4.6.
        Assert.All(view.Nodes.Keys, id => Assert.InRange(drawn.Count(d => d == id), 10, 50));
    }

    /// <summary>
    /// Three of ten nodes hold the model and three are lost. All holders are lost in 1 of 120 draws, two or more in 22.
    /// </summary>
    [Fact]
    public void ForLoss_ReportsTheMedianAndTheWorstDraw()
    {
        var report = WhatIfReport.ForLoss(CreateSwarm(3, 10).SeenBy(1), 30, seed: 1, SwarmFixture.Now);
        var model = Assert.Single(report.Models);
        Assert.Equal((100, 3), (report.Draws, report.NodesGone));
        Assert.Equal(
            (3, 2, 3, ModelLossRisk.Thin), (model.Now, model.Median.Copies, model.Median.Repaired, model.Median.Risk));
        Assert.InRange(model.Worst.Copies, 0, 1);
        Assert.True(report.Worst.CompareTo(report.Median) > 0);
        Assert.Equal((1, 0, 0, 0), (report.Median.Thin, report.Median.Endangered, report.Median.Critical,
            report.Median.Lost));
    }

    /// <summary>Running every node's planner in a closed loop gives the forecast result.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Forecast_FromOneHolder_MatchesTheClosedLoop(ulong seed)
    {
        var options = new LoopOptions { Seed = seed, Nodes = 12, Slices = 6, MaxDelayMs = 0 };
        var loop = new ClosedLoop(options);
        var forecast = Assert.Single(RepairForecast.Compute(loop.GetFirstNodeView(), new(loop.StartMs, loop.StartMs)));
        loop.Run(120_000);
        Assert.Equal(0, loop.OpenClaims);
        Assert.Equal(loop.CopiesBySlice.Min(), forecast.Repaired);
        Assert.Equal((loop.CopiesBySlice.Sum() - 6) * options.SliceBytes, forecast.BytesToCopy);
        Assert.Equal(0, forecast.BytesUnplaced);
    }

    [Fact]
    public void Forecast_WithScarceSpace_PlacesOnlyWholeCopies()
    {
        // Three slices need six more copies, and five fit: each slice gets a second copy, and none a third.
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, 3)).Node(9, free: 0).Holds(9, 0, 1, 2)
            .Node(1, free: 3 * Slice).Node(2, free: 2 * Slice);
        var forecast = Assert.Single(RepairForecast.Compute(swarm.SeenBy(9), SwarmFixture.Now));
        Assert.Equal((1, 2, 3 * Slice, 3 * Slice),
            (forecast.Copies, forecast.Repaired, forecast.BytesToCopy, forecast.BytesUnplaced));
    }

    private static (int, int, int, ModelLossRisk, long, long) Summarise(ModelWhatIfResult model) => (
        model.Now, model.Median.Copies, model.Median.Repaired, model.Median.Risk, model.Median.BytesToCopy,
        model.Median.BytesUnplaced);

    [Fact]
    public void OneSliceLost_LosesTheModel_EvenIfItIsBeingFetched()
    {
        var view = CreateSwarm(1, 5).Holds(2, 0).Holds(3, 0).Claims(4, slice: 1).SeenBy(1);
        var report = WhatIfReport.ForLeaving(view, SwarmFixture.Id(1), SwarmFixture.Now);
        var model = Assert.Single(report.Models);
        Assert.Equal((1, 1, 0), (report.Worst.Lost, model.DrawsLost, model.Worst.Repaired));
    }

    [Fact]
    public void ScatteredCopies_AreLostInMoreDrawsThanWholeOnes()
    {
        var scattered = CreateSwarm(0, 10, slices: 5);
        for (var node = 1; node <= 10; node++) scattered.Holds(node, node % 5);
        int CountLost(SwarmFixture swarm) =>
            WhatIfReport.ForLoss(swarm.SeenBy(1), 30, seed: 1, SwarmFixture.Now).Models[0].DrawsLost;

        // The exact probabilities are 1 in 15 and 1 in 3.
        Assert.InRange(CountLost(CreateSwarm(2, 10, slices: 5)), 1, 15);
        Assert.InRange(CountLost(scattered), 20, 50);
    }
}
