using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning.Selection;

/// <summary>Node 9 has the only copy of a model, and node 1 plans. It has room for one claim of 1 GiB.</summary>
public sealed class PrefetchSelectorTests
{
    private const long GiB = 1L << 30;

    [Fact]
    public void SmallModel_IsPrefetchedEntirely_BeforeOtherClaimsAreKnown()
    {
        var plan = Plan(CreateSwarm(slices: 4));

        var claimed = Assert.Single(plan.Steps, step => step.Action == ReplicationPlanAction.Take).Slice;
        Assert.Equal(SliceSet.All(4).Without(claimed), GetPrefetches(plan));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(50)]
    public void FriendsThatStartTogether_ClaimDifferentSlices(int slices)
    {
        var claimed = Enumerable.Range(1, 3).Select(node => Plan(CreateSwarm(slices), node: node).Steps
            .Single(step => step.Action == ReplicationPlanAction.Take).Slice);

        Assert.Equal(3, claimed.Distinct().Count());
    }

    [Fact]
    public void LargeModel_PrefetchesWhatFriendsFetchOrHave_AndOnlyAFewOtherSlices()
    {
        var swarm = CreateSwarm(slices: 50).Claims(2, slice: 10).Claims(3, slice: 20).Holds(3, 18, 19);

        var plan = Plan(swarm, SwarmFixture.CreateSituation(90 * GiB, fetching: SliceSet.Create([40])));

        // Node 3 is a source with a queue of its own, so one of its slices is claimed.
        Assert.Contains(plan.Steps, step => step is { Slice: 18, Action: ReplicationPlanAction.Take });
        var others = GetPrefetches(plan).Except(SliceSet.Create([10, 19, 20]));
        Assert.Equal(3 + others.Count, GetPrefetches(plan).Count);
        Assert.Equal(PrefetchSelector.MaxUnsharedBytes / GiB, others.Count);
        Assert.False(others.Contains(40));
    }

    [Fact]
    public void SliceWithEnoughCopiesOnTheWay_IsNotPrefetched()
    {
        var swarm = CreateSwarm(slices: 4).Node(4).Claims(2, slice: 1).Holds(3, 1).Holds(4, 1);

        var plan = Plan(swarm, SwarmFixture.CreateSituation(90 * GiB, fetching: SliceSet.Create([0])));

        Assert.Equal([2, 3], GetPrefetches(plan).Slices);
    }

    [Fact]
    public void NodeThatMayNotHaveSpaceForTheModel_PrefetchesNothing()
    {
        var swarm = new SwarmFixture().WithCopies(2, FailureDomainRule.Node).With(SwarmFixture.Model(0, 4, GiB))
            .Node(1, free: 3 * GiB).Node(9).Holds(9, 0, 1, 2, 3).Claims(1, slice: 0);

        var plan = Plan(swarm, SwarmFixture.CreateSituation(3 * GiB, fetching: SliceSet.Create([0])));

        Assert.Contains(plan.Steps, step => step.Action == ReplicationPlanAction.Fetch);
        Assert.Empty(plan.Prefetches);
    }

    [Fact]
    public void ModelThatWaitsForALastCopyFromTheSameSource_IsNotPrefetched()
    {
        var (last, other) = (SwarmFixture.Model(0, 2, GiB), SwarmFixture.Model(1, 2, GiB));
        var swarm = new SwarmFixture().WithCopies(3, FailureDomainRule.Node).With(last).With(other)
            .Node(1).Node(8, absentMs: 3_600_000).Node(9).Holds(9, 0, 1)
            .Holding(9, [0, 1], [], model: 1).Holding(8, [0, 1], [], model: 1);

        Assert.Equal([last.ModelId], Plan(swarm).Prefetches.Keys);
    }

    private static SwarmFixture CreateSwarm(int slices) => new SwarmFixture()
        .WithCopies(4, FailureDomainRule.Node).With(SwarmFixture.Model(0, slices, GiB))
        .Nodes(1, 3).Node(9).Holds(9, [.. Enumerable.Range(0, slices)]);

    /// <summary>Plans twice, so that the waits that the first pass starts are over in the second.</summary>
    private static ReplicationPlan Plan(SwarmFixture swarm, LocalPlannerInput? own = null, int node = 1)
    {
        own ??= SwarmFixture.CreateSituation(90 * GiB);
        var (planner, view) = (new ReplicationPlanner(), swarm.SeenBy(node));
        planner.Plan(view, own, SwarmFixture.Now.Plus(-4 * view.Policy.Timings.FewCopies.ConfirmMs));
        return planner.Plan(view, own, SwarmFixture.Now);
    }

    private static SliceSet GetPrefetches(ReplicationPlan plan) => Assert.Single(plan.Prefetches).Value;
}
