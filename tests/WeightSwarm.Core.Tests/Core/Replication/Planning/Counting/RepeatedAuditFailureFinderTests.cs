using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

/// <summary>
/// Once two of a node's slices fail audits, its other copies count like those of a node on probation.
/// </summary>
public sealed class RepeatedAuditFailureFinderTests
{
    // Slice 4 is held by five nodes, two of which (1 and 2) fail audits of other slices.
    private const int Slice = 4;

    [Theory]
    // Failed slices on node 1, failed slices on node 2, counted copies of slice 4, copies needed.
    [InlineData(0, 0, 5, 0)]
    [InlineData(1, 1, 5, 0)]
    [InlineData(2, 0, 5, 0)]
    [InlineData(2, 1, 5, 0)]
    [InlineData(2, 2, 4, 1)]
    [InlineData(4, 4, 4, 1)]
    public void Count_CopiesOnDiscreditedNodes_CountsOnlyOne(int first, int second, int counted, int need)
    {
        var view = CreateSwarm(candidates: 3).SeenBy(9).WithFailedAudits([.. Failed(1, first), .. Failed(2, second)]);
        var count = SwarmFixture.CountReplicas(view, Slice);
        Assert.Equal((counted, need), (count.Durable, count.Need));
    }

    /// <summary>When no other node can replace them, discredited copies are better than none.</summary>
    [Fact]
    public void Count_WhenNoOtherNodeHasSpace_CountsThemAll()
    {
        var view = CreateSwarm(candidates: 0).SeenBy(9).WithFailedAudits([.. Failed(1, 2), .. Failed(2, 2)]);
        var count = SwarmFixture.CountReplicas(view, Slice);
        Assert.Equal((5, 0), (count.Durable, count.Need));
    }

    [Fact]
    public void Explain_UncountedCopyOnDiscreditedNode_GivesTheReason()
    {
        var view = CreateSwarm(candidates: 3).SeenBy(9).WithFailedAudits([.. Failed(1, 2), .. Failed(2, 2)]);
        var copies = SwarmFixture.ExplainReplicas(view, Slice).Copies;
        var excluded = Assert.Single(copies, copy => !copy.Counted);
        Assert.Equal(
            "not counted: on probation because the node failed audits of other parts; at most 1 of 5 copies may be " +
            "on nodes on probation", excluded.Reason);
    }

    [Fact]
    public void Release_ReliesOnAtMostOneDiscreditedNode()
    {
        Assert.Equal(
            5, CountRelied(CreateSwarm(candidates: 3).SeenBy(9).WithFailedAudits([.. Failed(1, 2), .. Failed(2, 1)])));
        Assert.Equal(
            4, CountRelied(CreateSwarm(candidates: 3).SeenBy(9).WithFailedAudits([.. Failed(1, 2), .. Failed(2, 2)])));

        static int CountRelied(SwarmView view) => ReleaseProcedure.CountSeen(
            new PeerReplicaFinder(view, SwarmFixture.Id(9), SwarmFixture.Now)
                .Read(view.Models[0].Entry.ModelId, Slice)!);
    }

    /// <summary>A discredited node is still assigned audits: a bad disk does not make its reports unreliable.</summary>
    [Fact]
    public void PlannerNodeTable_DiscreditedNode_IsOnProbationButNotYoung()
    {
        var nodes = new PlannerNodeTable(
            CreateSwarm(candidates: 3).SeenBy(9).WithFailedAudits([.. Failed(1, 2)]), SwarmFixture.Now);
        var at = nodes.Find(SwarmFixture.Id(1));
        Assert.Equal((true, false), (nodes.OnProbation[at], nodes.Young[at]));
    }

    private static SwarmFixture CreateSwarm(int candidates)
    {
        var swarm = new SwarmFixture().WithCopies(5).With(SwarmFixture.Model(0, Slice + 1));
        for (var node = 1; node <= 5; node++) swarm.Node(node, free: 0).Holds(node, 0, 1, 2, 3, Slice);
        for (var node = 0; node < candidates; node++) swarm.Node(10 + node);
        return swarm;
    }

    private static IEnumerable<(int Node, int Slice)> Failed(int node, int slices) =>
        Enumerable.Range(0, slices).Select(slice => (node, slice));
}
