using WeightSwarm.Simulation.Packing;

namespace WeightSwarm.Tests.Simulation;

/// <summary>Full networks spend their space on whole copies. For more seeds: tests/simulate packing.</summary>
public sealed class PackingTests
{
    [Theory]
    [InlineData(1, 8, null)]
    [InlineData(1, 1, 40)]
    [Trait("takes", "medium")]
    public void FullNetworks_HaveFewFragments_ApproachTheOfflinePacking_AndSettle(int first, int last, int? nodes)
    {
        var total = Enumerable.Range(first, last - first + 1).Select(seed => PackingRun.Measure((ulong)seed, nodes))
            .Aggregate((sum, result) => sum.Add(result));

        Assert.True(total.MeetsGoals, $"seeds {first} to {last}: {total}");
    }
}
