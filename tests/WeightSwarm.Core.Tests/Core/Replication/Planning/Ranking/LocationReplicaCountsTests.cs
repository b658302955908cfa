using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning.Ranking;

/// <summary>Ranking of candidates by autonomous system and country.</summary>
public sealed class LocationReplicaCountsTests
{
    private static readonly string[] _countries = ["", "DE", "FR"];

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(2, 1, 2)]
    [InlineData(3, 2, 2)]
    [InlineData(4, 2, 3)]
    [InlineData(5, 3, 4)]
    [InlineData(6, 3, 4)]
    [InlineData(64, 32, 43)]
    public void Limits_AreHalfAndTwoThirdsRoundedUp(int copies, int inSystem, int inCountry)
    {
        Assert.Equal(
            (inSystem, inCountry),
            (LocationReplicaCounts.GetAsLimit(copies), LocationReplicaCounts.GetCountryLimit(copies)));
    }

    [Fact]
    public void Locations_NoneDeclared_IsNull()
    {
        Assert.Null(GetLocations(CreateSwarm(5)));
        Assert.NotNull(GetLocations(CreateSwarm(5).LocatedIn(3, 0, "DE")));
        Assert.NotNull(GetLocations(CreateSwarm(5).LocatedIn(3, 1)));
    }

    /// <summary>Under the domain rule "node", every node is independent.</summary>
    [Fact]
    public void Locations_UnderNodeRule_IsNull() =>
        Assert.Null(GetLocations(CreateSwarm(5).WithCopies(5, FailureDomainRule.Node).LocatedIn(3, 1, "DE")));

    [Fact]
    public void Rank_WithoutLocations_IsTheRendezvousOrder()
    {
        var byScore = GetOrder(CreateSwarm(12));
        // Node 1 is a holder, not a candidate, so no candidate is crowded, but the location-aware path runs.
        Assert.Equal(byScore, GetOrder(CreateSwarm(12).LocatedIn(1, 7, "DE")));
        Assert.Equal(12, byScore.Count);
    }

    [Fact]
    public void Rank_AllInOneAs_IsTheRendezvousOrder()
    {
        var byScore = GetOrder(CreateSwarm(12));
        var swarm = CreateSwarm(12);
        foreach (var node in byScore) swarm.LocatedIn(node, 7, "DE");
        Assert.Equal(byScore, GetOrder(swarm));
    }

    [Fact]
    public void Rank_NodesOverTheAsLimit_ComeLast()
    {
        var byScore = GetOrder(CreateSwarm(12));
        var swarm = CreateSwarm(12);
        foreach (var node in byScore[..9]) swarm.LocatedIn(node, 7);
        // The AS may have three of the five copies, and has none yet.
        Assert.Equal([.. byScore[..3], .. byScore[9..], .. byScore[3..9]], GetOrder(swarm));
        // With the holder in the AS, only two more are allowed.
        Assert.Equal([.. byScore[..2], .. byScore[9..], .. byScore[2..9]], GetOrder(swarm.LocatedIn(1, 7)));
    }

    [Fact]
    public void Rank_NodesOverTheCountryLimit_ComeLast()
    {
        var byScore = GetOrder(CreateSwarm(12));
        var swarm = CreateSwarm(12);
        foreach (var node in byScore[..9]) swarm.LocatedIn(node, 0, "DE");
        Assert.Equal([.. byScore[..4], .. byScore[9..], .. byScore[4..9]], GetOrder(swarm));
    }

    /// <summary>The country limit is relaxed before the AS limit.</summary>
    [Fact]
    public void Rank_OverTheCountryLimitOnly_PrecedesOverTheAsLimit()
    {
        var byScore = GetOrder(CreateSwarm(8));
        // The first three fill AS 7 and, with the fourth, DE.
        var swarm = CreateSwarm(8);
        foreach (var node in byScore[..4]) swarm.LocatedIn(node, node == byScore[3] ? 8u : 7u, "DE");
        swarm.LocatedIn(byScore[4], 7, "DE").LocatedIn(byScore[5], 7, "FR").LocatedIn(byScore[6], 8, "DE")
            .LocatedIn(byScore[7], 9, "FR");
        Assert.Equal(
            [.. byScore[..4], byScore[7], byScore[6], byScore[5], byScore[4]], GetOrder(swarm));
    }

    [Fact]
    public void Rank_NodeOverTheCountryLimit_DoesNotCountTowardsItsAs()
    {
        var byScore = GetOrder(CreateSwarm(8));
        var swarm = CreateSwarm(8);
        foreach (var node in byScore[..4]) swarm.LocatedIn(node, 0, "DE");
        foreach (var node in byScore[4..7]) swarm.LocatedIn(node, 7, "DE");
        swarm.LocatedIn(byScore[7], 7, "FR");
        Assert.Equal([.. byScore[..4], byScore[7], byScore[4], byScore[5], byScore[6]], GetOrder(swarm));
    }

    /// <summary>The others keep their order when the first claims, so that their turns stay consistent.</summary>
    [Fact]
    public void Rank_WhenTheFirstClaims_TheOthersMoveUpByOne()
    {
        var random = new SplitMix64(11);
        for (var round = 0; round < 50; round++)
        {
            var swarm = CreateRandomSwarm(random);
            for (var order = GetOrder(swarm); order.Count > 1; order = GetOrder(swarm))
            {
                swarm.Claims(order[0], 0);
                Assert.Equal(order[1..], GetOrder(swarm));
            }
        }
    }

    /// <summary>A copy that is leaving does not block its own replacement.</summary>
    [Fact]
    public void Rank_DrainingCopy_DoesNotCountTowardsTheLimit()
    {
        var byScore = GetOrder(CreateSwarm(4));
        var swarm = CreateSwarm(4).Node(20).Node(21, draining: true).Node(22).LocatedIn(20, 7).LocatedIn(21, 7)
            .LocatedIn(22, 7)
            .Holds(20, 0).Holds(21, 0).Holds(22, 0);
        Assert.Equal(byScore, GetOrder(swarm.LocatedIn(byScore[0], 7)));
        swarm.Node(21).LocatedIn(21, 7);
        Assert.Equal([.. byScore[1..], byScore[0]], GetOrder(swarm));
    }

    /// <summary>No node waits for a node on probation, which itself gets the rank it would normally have.</summary>
    [Fact]
    public void Rank_NodeOnProbation_DisplacesNobody()
    {
        var byScore = GetOrder(CreateSwarm(10));
        Assert.Equal(1, GetRank(WithYoung(1).SeenBy(byScore[1])).Rank);
        Assert.Equal([byScore[0], .. byScore[2..4], .. byScore[5..], byScore[4]], GetOrder(WithYoung(1)));
        // Ahead of it are three nodes in its AS and the five outside.
        Assert.Equal(8, GetRank(WithYoung(3).SeenBy(byScore[3])).Rank);

        SwarmFixture WithYoung(int rank)
        {
            var swarm = CreateSwarm(10).OnProbation(byScore[rank]);
            foreach (var node in byScore[..5]) swarm.LocatedIn(node, 7);
            return swarm;
        }
    }

    /// <summary>The allocation of space agrees with the ranks that the planners compute.</summary>
    [Fact]
    public void Allocation_MatchesTheTopRankedCandidate()
    {
        var random = new SplitMix64(5);
        for (var round = 0; round < 50; round++)
        {
            var swarm = CreateRandomSwarm(random);
            while (GetOrder(swarm) is { Count: > 0 } order)
            {
                var index = CreateIndex(swarm);
                var takers = SpaceAllocation.FromView(index.View, index.Now).Models.Single().Runs[0].Takers;
                if (takers.IsEmpty) break;
                Assert.Equal(SwarmFixture.Id(order[0]), index.Ids[takers[0]]);
                swarm.Claims(order[0], 0);
            }
        }
    }

    [Fact]
    public void Peek_DoesNotChangeTheCounts()
    {
        var byScore = GetOrder(CreateSwarm(12));
        var swarm = CreateSwarm(12);
        foreach (var node in byScore[..9]) swarm.LocatedIn(node, 7, "DE");
        Assert.Equal(3, GetRank(swarm.SeenBy(byScore[9])).Rank);
        Assert.Equal(3, GetRank(swarm.SeenBy(byScore[9]), peeks: 3).Rank);
    }

    [Fact]
    public void Rank_NodeOverALocationLimit_DescribesTheLimit()
    {
        var swarm = CreateSwarm(12);
        for (var node = 2; node <= 13; node++) swarm.LocatedIn(node, 3320, "DE");
        swarm.Holds(10, 0).Holds(11, 0).Holds(12, 0);
        var last = GetOrder(swarm)[^1];
        Assert.Equal(
            "AS3320 holds or is fetching 3 of 5 copies (limit per AS: 3)",
            GetRank(swarm.SeenBy(last)).Location?.Describe());
        for (var node = 2; node <= 13; node++) swarm.LocatedIn(node, 0, "DE");
        last = GetOrder(swarm)[^1];
        Assert.Equal(
            "DE holds or is fetching 3 of 5 copies (limit per country: 4), and other nodes there are ahead in line",
            GetRank(swarm.SeenBy(last)).Location?.Describe());
        Assert.Null(GetRank(swarm.SeenBy(GetOrder(swarm)[0])).Location);
    }

    /// <summary>
    /// An urgent class has turns shorter than a planning pass, so nodes elsewhere must get time to plan first.
    /// </summary>
    [Fact]
    public void Plan_CrowdedNode_WaitsForNodesElsewhere_AndGivesTheReason()
    {
        var swarm = CreateSwarm(12);
        for (var node = 1; node <= 11; node++) swarm.LocatedIn(node, 7);
        swarm.Holds(2, 0).Holds(3, 0);
        var first = GetOrder(swarm)[2];
        var step = Assert.Single(
            new ReplicationPlanner().Plan(swarm.SeenBy(first), SwarmFixture.CreateSituation(), SwarmFixture.Now).Steps);
        Assert.Equal(ReplicationPlanAction.Wait, step.Action);
        // Nodes 12 and 13 are outside the AS and two copies are needed, so this node has the second turn, delayed by
        // two passes.
        var minWait = TimingProfile.Drill.GetFetchDelays(step.Urgency).StepMs + (2 * TimingProfile.Drill.PlanMs);
        Assert.InRange(step.DueInMs, minWait, minWait + TimingProfile.Drill.GetFetchDelays(step.Urgency).StepMs);

        var planner = new ReplicationPlanner();
        planner.Plan(swarm.SeenBy(first), SwarmFixture.CreateSituation(), SwarmFixture.Now);
        var later = new Instant(
            SwarmFixture.NowMs + TimingProfile.Drill.GetFetchDelays(step.Urgency).ConfirmMs, SwarmFixture.Now.UnixMs);
        const string reason = "this node is number 3 in line because AS7 holds or is fetching 3 of 5 copies " +
            "(limit per AS: 3); it copies the part if no node ahead does";
        Assert.Equal(reason, planner.Plan(swarm.SeenBy(first), SwarmFixture.CreateSituation(), later).Steps[0].Reason);
    }

    [Fact]
    public void Plan_CrowdedNodeWithNoNodesElsewhere_DoesNotWaitLonger()
    {
        var swarm = CreateSwarm(12);
        for (var node = 1; node <= 13; node++) swarm.LocatedIn(node, 7);
        swarm.Holds(2, 0).Holds(3, 0);
        var first = GetOrder(swarm)[0];
        var step = Assert.Single(
            new ReplicationPlanner().Plan(swarm.SeenBy(first), SwarmFixture.CreateSituation(), SwarmFixture.Now).Steps);
        var waits = TimingProfile.Drill.GetFetchDelays(step.Urgency);
        Assert.InRange(step.DueInMs, 0, waits.ConfirmMs + waits.StepMs - 1);
    }

    /// <summary>One slice with a target of five, held by node 1. Candidates are numbered from 2.</summary>
    private static SwarmFixture CreateSwarm(int candidates) =>
        new SwarmFixture().WithCopies(5, FailureDomainRule.Subnet).With(SwarmFixture.Model(0, 1))
        .Node(1).Holds(1, 0).Nodes(2, candidates + 1);

    /// <summary>Creates 14 candidates with random locations.</summary>
    private static SwarmFixture CreateRandomSwarm(SplitMix64 random)
    {
        var swarm = CreateSwarm(14);
        for (var node = 1; node <= 15; node++)
            swarm.LocatedIn(node, (uint)random.NextBelow(4), _countries[(int)random.NextBelow(3)]);
        return swarm;
    }

    private static LocationReplicaCounts? GetLocations(SwarmFixture swarm) =>
        CreateIndex(swarm).StartSlice(target: 5).Locations;

    private static PlannerNodeTable CreateIndex(SwarmFixture swarm) => new(swarm.SeenBy(99), SwarmFixture.Now);

    /// <summary>
    /// Returns the candidates ordered by the rank that each computes for itself, and asserts that the ranks are unique.
    /// </summary>
    private static List<int> GetOrder(SwarmFixture swarm)
    {
        var ranks = new SortedDictionary<int, int>();
        var index = CreateIndex(swarm);
        var marks = new ModelReplicaCounter(index, index.View.Models[0]).Count(0, withOwnClaim: true).Marks;
        for (var number = 1; number <= 30; number++)
        {
            var node = index.Find(SwarmFixture.Id(number));
            if (node < 0 || marks.IsHolding(node) || index.FreeBytes[node] < 0 || index.Young[node]) continue;
            ranks.Add(GetRank(swarm.SeenBy(number)).Rank, number);
        }
        Assert.Equal(Enumerable.Range(0, ranks.Count), ranks.Keys);
        return [.. ranks.Values];
    }

    private static FetchCandidateRank GetRank(SwarmView view, int peeks = 1)
    {
        var index = new PlannerNodeTable(view, SwarmFixture.Now);
        var marks = new ModelReplicaCounter(index, view.Models[0]).Count(0, withOwnClaim: false).Marks;
        var ranking = new ReplicaPlacementRanker(index, SwarmFixture.CreateSituation());
        ranking.SelectGroup(view.Models[0].Entry, 0);
        for (; peeks > 1; peeks--) ranking.Peek(marks, 1);
        return ranking.Peek(marks, 1);
    }
}
