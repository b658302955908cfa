using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>Planning works around nodes whose owners decline a model.</summary>
public sealed class DeclinePlanningTests
{
    private static readonly ModelDeclineRule _noMit = new() { Licence = "MIT", Reason = "not here" };
    private static readonly ModelDeclineRule _noLarge = new() { LargerThan = 1_000_000 };

    /// <summary>One MIT-licensed slice, held by node 9, which is full.</summary>
    private static SwarmFixture OneSlice(int copies = 2) =>
        new SwarmFixture().WithCopies(copies).With(SwarmFixture.Model(0, 1)).Node(9, free: 0).Holds(9, 0);

    private static ReplicationPlanStep GetStep(SwarmFixture swarm, int node, params ModelDeclineRule[] own) =>
        Assert.Single(new ReplicationPlanner().Plan(
            swarm.SeenBy(node), SwarmFixture.CreateSituation() with { Declines = new ModelDeclineRuleSet([.. own]) },
            SwarmFixture.Now).Steps);

    [Fact]
    public void Plan_OnDecliningNode_IsBlockedWithTheReason()
    {
        var step = GetStep(OneSlice().Node(1).Declining(1, _noMit), 1, _noMit);
        Assert.Equal(
            (ReplicationPlanAction.Blocked, "declined by this node's owner: licence MIT: not here"),
            (step.Action, step.Reason));
    }

    [Fact]
    public void Plan_DoesNotWaitForDecliningNodes()
    {
        // The last of five candidates starts immediately when all the others decline.
        var swarm = OneSlice().Nodes(1, 5);
        var last = Enumerable.Range(1, 5).MaxBy(n => GetStep(swarm, n).DueInMs);
        Assert.InRange(GetStep(swarm, last).DueInMs, 4 * TimingProfile.Drill.LastCopy.StepMs, long.MaxValue);
        foreach (var other in Enumerable.Range(1, 5).Where(n => n != last)) swarm.Declining(other, _noMit);
        Assert.InRange(GetStep(swarm, last).DueInMs, 0, TimingProfile.Drill.LastCopy.StepMs / 5);
    }

    [Fact]
    public void Plan_NonMatchingRules_HaveNoEffect()
    {
        var swarm = OneSlice().Nodes(1, 5);
        var without = Enumerable.Range(1, 5).Select(n => GetStep(swarm, n)).ToList();
        for (var n = 1; n <= 5; n++) swarm.Declining(n, _noMit with { Licence = "CC-BY-NC-*" });
        Assert.Equal(without, Enumerable.Range(1, 5).Select(n => GetStep(swarm, n)));
    }

    [Fact]
    public void Plan_DeclinedModel_CancelsAFetchButNotARepair()
    {
        var swarm = OneSlice().Node(1).Claims(1, 0, progress: 95);
        var own = SwarmFixture.CreateSituation(
            fetching: SliceSet.All(1)) with
        { Declines = new ModelDeclineRuleSet([_noMit]) };
        var step = Assert.Single(new ReplicationPlanner().Plan(swarm.SeenBy(1), own, SwarmFixture.Now).Steps);
        Assert.Equal(ReplicationPlanAction.Cancel, step.Action);
        var repair = SwarmFixture.CreateSituation(
            fetching: SliceSet.All(1), held: SliceSet.All(1)) with
        { Declines = own.Declines };
        step = Assert.Single(new ReplicationPlanner().Plan(swarm.SeenBy(1), repair, SwarmFixture.Now).Steps);
        Assert.Equal(ReplicationPlanAction.Fetch, step.Action);
    }

    [Fact]
    public void Plan_DeclinedButAlreadyHeld_IsKeptAndCounted()
    {
        var swarm = OneSlice().Node(1).Holds(1, 0).Declining(1, _noMit);
        var own = SwarmFixture.CreateSituation(
            held: SliceSet.All(1)) with
        { Declines = new ModelDeclineRuleSet([_noMit]) };
        var step = Assert.Single(new ReplicationPlanner().Plan(swarm.SeenBy(1), own, SwarmFixture.Now).Steps);
        Assert.Equal((ReplicationPlanAction.Keep, "held; 2 copies of 2"), (step.Action, step.Reason));
    }

    /// <summary>
    /// Nodes on probation may hold more when established nodes cannot take a slice, including when they decline it.
    /// </summary>
    [Fact]
    public void Count_WhenEstablishedNodesDecline_CountsMoreNodesOnProbation()
    {
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, 1)).Nodes(1, 3);
        for (var young = 1000; young < 1003; young++) swarm.OnProbation(young).Holds(young, 0);
        Assert.Equal(
            1, SwarmFixture.CountReplicas(swarm.SeenBy(9), 0).Durable);
        for (var n = 1; n <= 3; n++) swarm.Declining(n, _noMit);
        Assert.Equal(
            3, SwarmFixture.CountReplicas(swarm.SeenBy(9), 0).Durable);
    }

    [Fact]
    public void Explain_WhenANodeCanTakeTheSlice_IsNull()
    {
        var swarm = OneSlice().Nodes(1, 3).Declining(1, _noMit).Declining(2, _noMit);
        Assert.Null(ExplainUnplaceable(swarm));
        Assert.NotNull(ExplainUnplaceable(swarm.Declining(3, _noMit)));
        Assert.Null(ExplainUnplaceable(swarm.OnProbation(4)));
        Assert.Null(ExplainUnplaceable(OneSlice(copies: 1).Node(1).Declining(1, _noMit)));
    }

    [Fact]
    public void Explain_CountsNodesByReason()
    {
        var swarm = OneSlice(copies: 3).Nodes(1, 3).Declining(1, _noMit).Declining(2, _noMit).Declining(3, _noLarge)
            .Node(4, free: 1000).Node(5, absentMs: 10_000).Node(6, draining: true).Node(7, closed: true);
        Assert.Equal(
            "of 7 other nodes, 3 decline it (2 by licence MIT: not here; 1 by larger than 1.0 MB), 1 is full, 2 " +
            "accept no new parts, 1 is offline",
            ExplainUnplaceable(swarm));
    }

    [Fact]
    public void Explain_ReportsHeldByAll_ButNotMissingSource()
    {
        Assert.Equal("every known node already holds it or is fetching it", ExplainUnplaceable(OneSlice()));
        // A slice with no holder is a different problem.
        Assert.Null(
            ExplainUnplaceable(
                new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 1)).Node(1).Declining(1, _noMit)));
    }

    [Fact]
    public void Explain_WithManyRules_NamesTheMostFrequent()
    {
        var swarm = OneSlice().Nodes(10, 19);
        for (var n = 0; n < 10; n++) swarm.Declining(10 + n, _noMit with { Reason = n < 5 ? "all" : $"reason {n}" });
        Assert.Equal(
            "of 10 other nodes, 10 decline it (5 by licence MIT: all; 1 by licence MIT: reason 5; 1 by licence MIT: " +
            "reason 6; 1 by licence MIT: reason 7; 2 by other rules)",
            ExplainUnplaceable(swarm));
    }

    private static string? ExplainUnplaceable(SwarmFixture swarm)
    {
        var view = swarm.SeenBy(9);
        return new UnplaceableSliceFinder(view, SwarmFixture.Now).Find(view.Models[0])?.Text;
    }
}
