using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Planning.Selection;

/// <summary>Assignment of slices to nodes when there is not enough space for all the copies needed.</summary>
public sealed class ScarceSpaceAllocatorTests
{
    private const long Slice = 64 << 20;

    [Fact]
    public void Plan_ScarceSpace_AssignsEachNodeADifferentSlice()
    {
        // Three nodes with space for 1.5 slices each, and three slices that each need two more copies.
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, 3)).Nodes(1, 3, free: Slice * 3 / 2)
            .Node(9).Holds(9, 0, 1, 2);
        var plans = Enumerable.Range(1, 3).Select(viewer => new ReplicationPlanner()
            .Plan(swarm.SeenBy(viewer), SwarmFixture.CreateSituation(Slice * 3 / 2), SwarmFixture.Now).Steps).ToList();
        Assert.Equal([0, 1, 2], plans.Select(steps => steps.MinBy(s => s.DueInMs)!.Slice).Order());
        // A node waits two passes for its assigned slice, to see existing claims, and two more for the other slices, to
        // see the other nodes' claims.
        var (own, others) = (2 * TimingProfile.Drill.PlanMs, 4 * TimingProfile.Drill.PlanMs);
        Assert.All(
            plans, steps => Assert.InRange(steps.Min(s => s.DueInMs), own, own + TimingProfile.Drill.LastCopy.StepMs));
        Assert.All(plans, steps => Assert.Equal(2, steps.Count(s => s.DueInMs > others)));
    }

    [Fact]
    public void Plan_ScarceSpace_PlacesSecondCopiesBeforeThirdOnes()
    {
        // Slices 0 and 1 have two copies, and slices 2 and 3 have one. Two nodes have space for one slice each.
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, 4)).Nodes(1, 2, free: Slice)
            .Node(8, free: 0).Node(9, free: 0).Holds(8, 0, 1).Holds(9, 0, 1, 2, 3);
        var first = Enumerable.Range(1, 2).Select(viewer => new ReplicationPlanner()
            .Plan(swarm.SeenBy(viewer), SwarmFixture.CreateSituation(Slice), SwarmFixture.Now)
            .Steps.MinBy(s => s.DueInMs)!.Slice);
        Assert.Equal([2, 3], first.Order());
    }
}
