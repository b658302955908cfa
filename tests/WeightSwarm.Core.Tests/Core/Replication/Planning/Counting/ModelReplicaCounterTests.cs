using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

/// <summary>Tests the parts of a tally that only the planner and the health report read.</summary>
public sealed class ModelReplicaCounterTests
{
    private const long RecentMs = 7_000, OverGraceMs = 30_000;

    [Fact]
    public void Sources_AreOnlyOtherNodesThatCanSendTheSliceNow()
    {
        Assert.Equal(1, Count(CreateSwarm().Holds(2, 0).SeenBy(1)).Sources);
        Assert.Equal(1, Count(CreateSwarm().Trashes(2, 0).SeenBy(1)).Sources);
        Assert.Equal(0, Count(CreateSwarm().Holds(1, 0).SeenBy(1)).Sources);
        Assert.Equal(0, Count(CreateSwarm().HoldsAway(2, awayMs: 0, 0).SeenBy(1)).Sources);
        Assert.Equal(0, Count(CreateSwarm().Node(2, absentMs: 1).Trashes(2, 0).SeenBy(1)).Sources);
    }

    [Fact]
    public void Sleeping_IsOnlyANodeThatIsAwayAsUsualWithItsVolume()
    {
        Assert.Equal(1, CountSleeping(CreateSwarm().Node(2, RecentMs).UsuallyAway(RecentMs, 2).Holds(2, 0)));
        Assert.Equal(0, CountSleeping(CreateSwarm().Node(2, RecentMs).Holds(2, 0)));
        Assert.Equal(0, CountSleeping(CreateSwarm().Node(2, RecentMs).UsuallyAway(RecentMs, 2).HoldsAway(2, 1, 0)));

        static int CountSleeping(SwarmFixture swarm) => Count(swarm.SeenBy(1)).Counts.Sleeping;
    }

    [Fact]
    public void IsLost_OnlyCopyIsOnANodeOverTheMemberLimit_DependsOnItsVolume()
    {
        Assert.False(IsLost(CreateSwarm().Holds(2, 0).SeenBy(1)));
        Assert.True(IsLost(CreateSwarm().HoldsAway(2, OverGraceMs, 0).SeenBy(1)));

        static bool IsLost(SwarmView view) => Count(view with
        {
            Nodes = view.Nodes.Remove(Id(2)),
            OverLimit = view.OverLimit.Add(Id(2), view.Nodes[Id(2)]),
        }).IsLost;
    }

    [Fact]
    public void Urgency_TargetIsMetOnlyWithALeavingCopy_IsNotPoorSpread()
    {
        var swarm = CreateSwarm().WithCopies(4).Nodes(1, 17).Node(4, draining: true)
            .Holds(1, 0).Holds(2, 0).Holds(3, 0).Holds(4, 0);

        Assert.Equal(RepairUrgency.BelowTarget, Count(swarm.SeenBy(1)).Urgency);
    }

    [Fact]
    public void Unlocated_TwoNodesAtOneSite_AreNoFurtherReplica()
    {
        var swarm = CreateSwarm().Node(1, site: "attic").Node(2, site: "attic").Unlocated(1).Unlocated(2);

        Assert.Equal(0, Count(swarm.Holds(1, 0).Holds(2, 0).SeenBy(1)).Unlocated);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public void Claim_ThatProgressesForTooLong_StopsCounting(long overdueMs, int claims)
    {
        var startedMs = NowMs - TimingProfile.Drill.LastCopy.MaxFetchMs - overdueMs;
        var view = CreateSwarm().Holds(1, 0).Claims(2, 0).SeenBy(1)
            .WithModel(model => model with { Claims = [model.Claims[0] with { StartedMs = startedMs }] });

        Assert.Equal(claims, Count(view).Counts.Claims);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void Claim_ByAnUnlocatedNode_CountsOnlyForUnlocatedPlanners(bool placesOnUnlocated, int claims)
    {
        var view = CreateSwarm().Unlocated(2).Holds(1, 0).Claims(2, 0).SeenBy(1);

        Assert.Equal(claims, Count(view, placesOnUnlocated).Counts.Claims);
    }

    [Theory]
    [InlineData(false, false, 1)]
    [InlineData(true, false, 0)]
    [InlineData(false, true, 0)]
    public void Claim_BesideACopyThatCountsLast_CountsOnlyIfBetterLocated(bool countsLast, bool isUnlocated, int claims)
    {
        var view = CreateSwarm().Node(1, site: "attic").Node(2, site: "attic").Holds(1, 0).Claims(2, 0).SeenBy(1)
            .WithNode(1, node => node with { CountsLast = true })
            .WithNode(2, node => node with { CountsLast = countsLast, IsUnlocated = isUnlocated });

        Assert.Equal(claims, Count(view, placesOnUnlocated: true).Counts.Claims);
    }

    private static SwarmFixture CreateSwarm() =>
        new SwarmFixture().WithCopies(3, FailureDomainRule.Subnet).With(Model(0, 1)).Nodes(1, 2);

    private static SliceReplicaTally Count(SwarmView view, bool placesOnUnlocated = false)
    {
        var nodes = new PlannerNodeTable(view, Now) { PlacesOnUnlocated = placesOnUnlocated };
        return new ModelReplicaCounter(nodes, view.Models[0]).Count(0, withOwnClaim: true).Tally;
    }
}
