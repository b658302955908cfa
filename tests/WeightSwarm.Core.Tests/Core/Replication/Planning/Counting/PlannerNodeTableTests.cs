using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

public sealed class PlannerNodeTableTests
{
    [Fact]
    public void FreeBytes_OfANodeThatTakesNoReplicas_AreNegative()
    {
        var view = new SwarmFixture().Node(1, free: 5).Node(2, absentMs: 1).Node(3, draining: true)
            .Node(4, closed: true).SeenBy(1);

        Assert.Equal([5, -1, -1, -1], new PlannerNodeTable(view, SwarmFixture.Now).FreeBytes);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void CorrelatedFailure_NeedsEnoughRecentNodes(long othersEarlierMs, bool isCorrelated)
    {
        var recentMs = TimingProfile.Drill.RecentMs;
        var swarm = new SwarmFixture().Node(1).Node(2, recentMs);
        for (var node = 3; node <= 6; node++) swarm.Node(node, recentMs + othersEarlierMs);

        Assert.Equal(isCorrelated, new PlannerNodeTable(swarm.SeenBy(1), SwarmFixture.Now).InCorrelatedFailure[1]);
    }
}
