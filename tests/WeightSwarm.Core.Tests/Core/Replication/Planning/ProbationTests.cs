using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>
/// At most floor(N/3) copies on nodes on probation count, provided that other nodes could hold the rest.
/// </summary>
public sealed class ProbationTests
{
    [Theory]
    // Established holders, young holders, established candidates, copies counted, copies needed.
    [InlineData(0, 40, 10, 1, 4)]
    [InlineData(3, 40, 10, 4, 1)]
    [InlineData(4, 40, 10, 5, 0)]
    [InlineData(5, 40, 10, 6, 0)]
    [InlineData(7, 0, 0, 7, 0)]
    [InlineData(2, 40, 1, 4, 1)]
    [InlineData(2, 40, 0, 5, 0)]
    [InlineData(0, 40, 0, 5, 0)]
    [InlineData(0, 2, 0, 2, 3)]
    public void Count_HoldersOnProbation_CountsAThirdUnlessOthersAreTooFew(
        int established, int young, int candidates, int counted, int need)
    {
        var swarm = FiveCopySwarm();
        for (var i = 0; i < established; i++) swarm.Node(1 + i, free: 0).Holds(1 + i, 0);
        for (var i = 0; i < young; i++) swarm.OnProbation(1000 + i).Holds(1000 + i, 0);
        for (var i = 0; i < candidates; i++) swarm.Node(2000 + i);
        var count = CountCopies(swarm);
        Assert.Equal((counted, need), (count.Durable, count.Need));
    }

    /// <summary>Anyone can choose an id, so id order must not decide whose copy counts within a subnet.</summary>
    [Fact]
    public void Count_NewAndEstablishedNodeInOneSubnet_CountsTheEstablished()
    {
        var swarm = FiveCopySwarm().OnProbation(1, "v4:203.0.113.0/24").Holds(1, 0)
            .Node(2, absentMs: 1_000, subnet: "v4:203.0.113.0/24").Holds(2, 0);
        var count = SwarmFixture.ExplainReplicas(swarm.SeenBy(9), 0);
        Assert.True(count.Copies.Single(c => c.Node == SwarmFixture.Id(2)).Counted);
        var youngCopy = count.Copies.Single(c => c.Node == SwarmFixture.Id(1));
        Assert.Contains("same subnet", youngCopy.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Count_EstablishedCandidatesInOneSubnet_CountAsOne()
    {
        var swarm = FiveCopySwarm();
        for (var i = 0; i < 9; i++) swarm.OnProbation(1000 + i).Holds(1000 + i, 0);
        for (var i = 0; i < 9; i++) swarm.Node(1 + i, subnet: "v4:203.0.113.0/24");
        Assert.Equal((4, 1), (CountCopies(swarm).Durable, CountCopies(swarm).Need));
    }

    [Fact]
    public void Count_ClaimsByNodesOnProbation_HaveTheSameLimit()
    {
        var swarm = FiveCopySwarm().Node(1).Holds(1, 0);
        for (var i = 0; i < 9; i++) swarm.Node(2 + i);
        for (var i = 0; i < 9; i++) swarm.OnProbation(1000 + i).Claims(1000 + i, 0, score: 0);
        swarm.Claims(2, 0, score: 7);
        var view = swarm.SeenBy(1);
        var count = SwarmFixture.ExplainReplicas(view, 0);
        Assert.Equal((2, 2), (count.Claims, count.Need));
        Assert.Contains(count.Copies, c => c.Reason.StartsWith(
            "download not counted: new node, on probation for another 3 min", StringComparison.Ordinal));
    }

    [Fact]
    public void Count_ClaimsByEstablishedNodes_DoNotRaiseTheLimit()
    {
        var swarm = FiveCopySwarm();
        for (var i = 0; i < 4; i++) swarm.Node(1 + i).Claims(1 + i, 0, score: 1);
        for (var i = 0; i < 4; i++) swarm.OnProbation(1000 + i).Claims(1000 + i, 0, score: 2);
        Assert.Equal(5, CountCopies(swarm).Claims);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Count_EstablishedCopyIsBrieflyAway_DoesNotRaiseTheLimit(bool isVolume)
    {
        var swarm = FiveCopySwarm().Nodes(1, 3, free: 0).Holds(1, 0).Holds(2, 0);
        if (isVolume) swarm.HoldsAway(3, awayMs: 1, 0);
        else swarm.Node(3, absentMs: 12_000).Holds(3, 0);
        for (var i = 0; i < 9; i++) swarm.OnProbation(1000 + i).Holds(1000 + i, 0);
        Assert.Equal(5, CountCopies(swarm).Durable);
    }

    [Fact]
    public void Explain_CopyOverTheProbationLimit_StatesTheLimit()
    {
        var swarm = FiveCopySwarm();
        for (var i = 0; i < 5; i++) swarm.Node(1 + i).OnProbation(1000 + i).Holds(1000 + i, 0);
        var view = swarm.SeenBy(1);
        var reasons = SwarmFixture.ExplainReplicas(view, 0)
            .Copies.Select(c => c.Reason)
            .ToList();
        Assert.Equal(4, reasons.Count(r => r.EndsWith(
            "at most 1 of 5 copies may be on nodes on probation", StringComparison.Ordinal)));
    }

    /// <summary>A thousand nodes on probation delay nobody, however they rank.</summary>
    [Fact]
    public void Plan_DoesNotWaitForAThousandNodesOnProbation()
    {
        var swarm = FiveCopySwarm().Node(1).Node(2, free: 0).Holds(2, 0);
        for (var i = 0; i < 1000; i++) swarm.OnProbation(1000 + i);
        var step = Assert.Single(
            new ReplicationPlanner().Plan(swarm.SeenBy(1), SwarmFixture.CreateSituation(), SwarmFixture.Now).Steps);
        Assert.InRange(step.DueInMs, 0, TimingProfile.Drill.LastCopy.StepMs);
    }

    [Theory]
    [InlineData(6, 0, 6)]
    [InlineData(3, 40, 4)]
    [InlineData(0, 40, 1)]
    public void Release_CountsNodesOnProbationForAtMostAThird(int established, int young, int relied)
    {
        var holders = Enumerable.Range(0, young)
            .Select(i => new PeerReplica(SwarmFixture.Id(i), [], true, OnProbation: true))
            .Concat(Enumerable.Range(100, established).Select(i => new PeerReplica(SwarmFixture.Id(i), [], true)));
        Assert.Equal(
            relied, ReleaseProcedure.CountSeen(
                new ReleaseInput { Target = 5, Holders = [.. holders] }));
    }

    /// <summary>
    /// Checks ModelReplicaCounter's guarantee on random networks: enough copies remain if all young nodes disappear.
    /// </summary>
    [Fact]
    public void Count_WithNoDeficit_SurvivesTheLossOfAllNodesOnProbation()
    {
        var random = new SplitMix64(20261121);
        for (var trial = 0; trial < 3_000; trial++)
        {
            var (wanted, established, young, candidates) = (1 + Draw(9), Draw(9), Draw(30), Draw(9));
            var swarm = FiveCopySwarm().WithCopies(wanted, FailureDomainRule.Subnet);
            for (var i = 0; i < established; i++) swarm.Node(1 + i, free: 0, subnet: DrawSubnet()).Holds(1 + i, 0);
            for (var i = 0; i < young; i++) swarm.OnProbation(1000 + i, DrawSubnet()).Holds(1000 + i, 0);
            for (var i = 0; i < candidates; i++) swarm.Node(2000 + i, subnet: DrawSubnet());
            var view = swarm.SeenBy(1);
            var count = SwarmFixture.ExplainReplicas(view, 0);
            if (count.Need > 0) continue;
            var left = count.Copies.Count(c => c.Counted && !view.Nodes[c.Node].IsOnProbation(SwarmFixture.Now));
            var holding = count.Copies.Where(c => c.Counted).Select(c => c.Node).ToHashSet();
            var achievable = left + view.Nodes.Values
                .Where(n => n.FreeBytes > 0 && !n.IsOnProbation(SwarmFixture.Now)).SelectMany(n => n.Subnets)
                .Except(
                    holding.Where(h => !view.Nodes[h].IsOnProbation(SwarmFixture.Now))
                        .SelectMany(h => view.Nodes[h].Subnets))
                .Distinct().Count();
            Assert.True(left >= Math.Min(wanted - wanted / 3, achievable),
                $"trial {trial}: {left} left of {wanted} wanted, {achievable} achievable");
        }

        int Draw(int below) => (int)random.NextBelow(below);
        string DrawSubnet() => $"v4:203.0.{Draw(40)}.0/24";
    }

    private static SwarmFixture FiveCopySwarm() =>
        new SwarmFixture().WithCopies(5, FailureDomainRule.Subnet).With(SwarmFixture.Model(0, 1));

    private static SliceReplicaCount CountCopies(SwarmFixture swarm)
    {
        var view = swarm.SeenBy(9_999);
        return SwarmFixture.CountReplicas(view, 0);
    }
}
