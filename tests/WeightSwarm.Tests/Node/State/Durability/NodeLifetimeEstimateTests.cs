using WeightSwarm.Node.State.Durability;

namespace WeightSwarm.Tests.Node.State.Durability;

public sealed class NodeLifetimeEstimateTests
{
    [Theory]
    [InlineData(0, 0, 180, false)]
    [InlineData(0, 179, 180, false)]
    [InlineData(0, 180, 360, true)]
    [InlineData(1, 20, 100, true)]
    [InlineData(9, 9_820, 1_000, true)]
    [InlineData(99, 900, 10.8, true)]
    [InlineData(0, 1_000_000, 3_650, true)]
    public void FromRecord_UsesPriorOfOneDepartureIn180Days(
        int departed, double nodeDays, double days, bool measured)
    {
        var estimate = NodeLifetimeEstimate.FromRecord(new NodeLifetimeObservations(100, departed, nodeDays, 50));
        Assert.Equal((days, measured), (estimate.Days, estimate.IsMeasured));
    }

    [Fact]
    public void Describe_StatesWhetherMeasuredOrAssumed()
    {
        Assert.Equal(
            "a node stays in the network 180 days on average (assumed: too little data to measure it)",
            NodeLifetimeEstimate.FromRecord(new NodeLifetimeObservations(0, 0, 0, 0)).Describe());
        Assert.Equal(
            "a node stays in the network 1000 days on average (measured from 40 nodes over 300 days, of which 9 left)",
            NodeLifetimeEstimate.FromRecord(new NodeLifetimeObservations(40, 9, 9_820, 300)).Describe());
    }
}
