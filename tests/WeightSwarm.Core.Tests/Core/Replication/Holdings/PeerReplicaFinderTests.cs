using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed class PeerReplicaFinderTests
{
    [Fact]
    public void Read_OtherSlicesAndTrash_AreNotHolders()
    {
        var view = CreateSwarm().Holds(2, 0).Holds(3, 1).Trashes(4, 0).SeenBy(1);

        Assert.Equal(Id(2), Assert.Single(Read(view)!.Holders).Node);
    }

    [Fact]
    public void Read_Intents_AreThoseOfOtherNodesForTheSlice()
    {
        AnnouncedRelease[] intents = [new(0, new(5, Id(1))), new(0, new(5, Id(2))), new(1, new(5, Id(3)))];
        var view = CreateSwarm().SeenBy(1).WithModel(model => model with { Intents = [.. intents] });

        Assert.Equal(intents[1], Assert.Single(Read(view)!.Intents));
    }

    [Fact]
    public void Read_NewNodes_SupplyAtMostAThirdOfTheTarget()
    {
        var view = CreateSwarm().OnProbation(2).OnProbation(3).Holds(2, 0).Holds(3, 0).SeenBy(1);

        Assert.Equal(1, ReleaseProcedure.CountAvailable(Read(view)!));
    }

    [Fact]
    public void IsSurplus_MarginIsOnANewNode_IsFalse()
    {
        var view = new ReleaseRig(others: 4).View;
        var withNewNode = view.WithNode(5, node => node with { ProbationEndMs = NowMs + 1 });

        Assert.True(new PeerReplicaFinder(view, view.Self, Now).IsSurplus(ReleaseRig.Model, 0));
        Assert.False(new PeerReplicaFinder(withNewNode, view.Self, Now).IsSurplus(ReleaseRig.Model, 0));
    }

    private static SwarmFixture CreateSwarm() => new SwarmFixture().With(Model(0, slices: 2)).Nodes(1, 4).Holds(1, 0);

    private static ReleaseInput? Read(SwarmView view) =>
        new PeerReplicaFinder(view, view.Self, Now).Read(view.Models[0].Entry.ModelId, slice: 0);
}
