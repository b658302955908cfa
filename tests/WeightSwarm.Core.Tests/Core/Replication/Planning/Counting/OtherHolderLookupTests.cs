using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

public sealed class OtherHolderLookupTests
{
    private static SwarmFixture CreateSwarm() =>
        new SwarmFixture().With(SwarmFixture.Model(0, slices: 3)).Nodes(1, 3).Holds(1, 0, 1);

    private static int CountLastCopies(SwarmView view, int others = 0) => view.FindLastCopies(
        new Dictionary<Hash256, SliceSet> { [view.Models[0].Entry.ModelId] = SliceSet.All(2) }, others).Count();

    /// <summary><c>status</c>, <c>pause</c> and <c>network leave</c> all report this count.</summary>
    [Fact]
    public void LastCopy_IsOneThatNoOtherNodeCanServeNow()
    {
        Assert.Equal(0, CountLastCopies(CreateSwarm().Holds(2, 0, 1).SeenBy(1)));
        Assert.Equal(0, CountLastCopies(CreateSwarm().Node(2, draining: true).Holds(2, 0).Holds(3, 1).SeenBy(1)));
        Assert.Equal(1, CountLastCopies(CreateSwarm().Holds(2, 0, 2).SeenBy(1)));
        Assert.Equal(1, CountLastCopies(CreateSwarm().Node(2, absentMs: 1).Holds(2, 0, 1).SeenBy(1)));
        Assert.Equal(1, CountLastCopies(CreateSwarm().HoldsAway(2, awayMs: 1, 0, 1).SeenBy(1)));
        Assert.Equal(1, CountLastCopies(CreateSwarm().Trashes(2, 0, 1).SeenBy(1)));
        Assert.Equal(1, CountLastCopies(CreateSwarm().Holds(2, 0, 1).SeenBy(1).WithFailedAudits((2, 1))));
    }

    [Fact]
    public void LastTwoCopies_AreCountedPerSlice()
    {
        Assert.Equal(1, CountLastCopies(CreateSwarm().Holds(2, 0, 1).Holds(3, 0).SeenBy(1), others: 1));
        Assert.Equal(0, CountLastCopies(CreateSwarm().Holds(2, 0, 1).Holds(3, 0, 1).SeenBy(1), others: 1));
    }

    [Fact]
    public void LastCopy_IsNotRelievedByABlockedNode() => Assert.Equal(1, CountLastCopies(
        CreateSwarm().Holds(2, 0, 1).SeenBy(1).WithNode(2, node => node with { Standing = MemberStanding.Blocked })));

    [Fact]
    public void LastOnlineCopy_IsNotRelievedByTrash_OrByWeightsWithoutTheCommit()
    {
        var held = new Dictionary<Hash256, SliceSet> { [SwarmFixture.Model(0, 3).ModelId] = SliceSet.All(2) };
        var replicated = CreateSwarm().Holds(2, 0, 1).SeenBy(1);

        Assert.Equal(0, replicated.WithCommits("12 12").CountLastOnlineCopies(held));
        Assert.Equal(1, replicated.WithCommits("12 1").CountLastOnlineCopies(held));
        Assert.Equal(1, CreateSwarm().Trashes(2, 0, 1).SeenBy(1).CountLastOnlineCopies(held));
    }

    [Fact]
    public void Availability_IsStaying_OnlyIfTheNodeHasTheSliceAndKeepsIt()
    {
        Assert.Equal(ReplicaAvailability.Staying, Rate(CreateSwarm().Holds(2, 0)));
        Assert.Equal(ReplicaAvailability.Readable, Rate(CreateSwarm().Node(2, draining: true).Holds(2, 0)));
        Assert.Equal(ReplicaAvailability.Readable, Rate(CreateSwarm().Holding(2, [0], releasing: [0])));
        Assert.Equal(ReplicaAvailability.Fetchable, Rate(CreateSwarm().Trashes(2, 0)));
        Assert.Equal(ReplicaAvailability.None, Rate(CreateSwarm().Holds(2, 1)));

        static ReplicaAvailability Rate(SwarmFixture swarm)
        {
            var view = swarm.SeenBy(1);
            return view.GetAvailability(view.Models[0].Entry.ModelId, view.Models[0].Holders[1], slice: 0);
        }
    }
}
