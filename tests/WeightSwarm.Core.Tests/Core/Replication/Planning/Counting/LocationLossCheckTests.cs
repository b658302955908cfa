using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

public sealed class LocationLossCheckTests
{
    [Fact]
    public void SecondCopy_MayBeSpreadOrAsleep()
    {
        Assert.True(Survives(swarm => swarm.Holds(2, 0, 1)));
        Assert.True(Survives(swarm => swarm.Holds(2, 0).Holds(3, 1)));
        Assert.True(Survives(swarm => swarm.Node(2, 5_000, subnet: "b").UsuallyAway(9_000, 2).Holds(2, 0, 1)));
    }

    [Fact]
    public void SecondCopy_MustBeComplete_Elsewhere_Staying_AndAvailable()
    {
        Assert.False(Survives(swarm => swarm.Holds(2, 0).Holds(3, 0).Claims(2, slice: 1)));
        Assert.False(Survives(swarm => swarm.Node(2, subnet: "a").Holds(2, 0, 1)));
        Assert.False(Survives(swarm => swarm.Holding(2, [0, 1], releasing: [1])));
        Assert.False(Survives(swarm => swarm.HoldsAway(2, 1_000, 0, 1)));
        Assert.False(Survives(swarm => swarm.Node(2, 5_000, subnet: "b").Holds(2, 0, 1)));
        Assert.False(Survives(swarm => swarm.WithCopies(1)));
    }

    private static bool Survives(Func<SwarmFixture, SwarmFixture> change)
    {
        var swarm = new SwarmFixture().WithCopies(3, FailureDomainRule.Subnet).With(SwarmFixture.Model(0, slices: 2))
            .Node(1, subnet: "a").Node(2, subnet: "b").Node(3, subnet: "c").Holds(1, 0, 1);
        return ModelHealthReport.FromView(change(swarm).SeenBy(1), SwarmFixture.Now).Models[0].SurvivesLocationLoss();
    }
}
