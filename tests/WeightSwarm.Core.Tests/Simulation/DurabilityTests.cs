using System.Globalization;
using WeightSwarm.Simulation.Durability;

namespace WeightSwarm.Tests.Simulation;

/// <summary>Compares the loss probability shown to users with simulated losses.</summary>
public sealed class DurabilityTests
{
    /// <summary>For more seeds and settings: tests/simulate durability --seeds 1..4.</summary>
    [Fact]
    [Trait("takes", "medium")]
    public void MarkovChain_WithMeasuredRepairTimes_PredictsLosses()
    {
        var result = DurabilityTrial.Run(new DurabilitySettings(3, 10, 40, 500, 100), 1, 2, jobs: 1);

        Assert.True(result.Counted >= 20, $"{result.Counted} slices were lost: too few for a comparison");
        Assert.True(result.MatchesPrediction, string.Create(CultureInfo.InvariantCulture,
            $"seeds 1 to 2: {result.Counted} slices were lost on average; the chain predicts " +
            $"{result.PredictedFromMeasured:0.0}"));
        // The estimate shown to users may be up to four times the actual loss, but never less than half of it.
        Assert.InRange(result.Counted / result.PredictedFromTable, 0.25, 2);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    [Trait("takes", "medium")]
    public void Planner_RepairsAsFastAsHealthAssumes(int copies)
    {
        var result = DurabilityTrial.Run(new DurabilitySettings(copies, 20, 60, 500, 100), 1, 2, jobs: 1);

        var factor = result.GetWorstRepairFactor(copies);
        Assert.True(factor <= DurabilityRun.MaxRepairFactor, $"seeds 1 to 2: repairs take {factor:0.00} times as long");
    }
}
