using WeightSwarm.Control.Networks;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Control.Networks;

public sealed class FailureDomainWarningsTests
{
    private const string Home = "v4:192.168.1.0/24", Elsewhere = "v4:203.0.113.0/24";

    [Fact]
    public void SingleNode_SuggestsAnInvite() => Assert.Contains(
        "weightswarm invite", Assert.Single(Build(new SwarmFixture().Nodes(1, 1).SeenBy(1))),
        StringComparison.Ordinal);

    [Fact]
    public void NodesInOneSubnet_CountAsOneCopy_AndGetATestingHint()
    {
        var swarm = new SwarmFixture().WithCopies(2, FailureDomainRule.Subnet).Node(1, subnet: Home)
            .Node(2, subnet: Home);
        var notes = string.Join('\n', Build(swarm.SeenBy(1)));
        Assert.Contains("their copies of a model count as one", notes, StringComparison.Ordinal);
        Assert.Contains("weightswarm network set --domains node", notes, StringComparison.Ordinal);
        Assert.StartsWith("This node and 1 of the 2 others share a home",
            Assert.Single(Build(swarm.Node(3, subnet: Elsewhere).SeenBy(1))),
            StringComparison.Ordinal);
    }

    [Fact]
    public void IndependentNodes_GetNoNotes()
    {
        Assert.Empty(Build(null));
        Assert.Empty(Build(
            new SwarmFixture().WithCopies(2, FailureDomainRule.Node).Nodes(1, 2).SeenBy(1)));
        Assert.Empty(Build(new SwarmFixture().WithCopies(2, FailureDomainRule.Subnet)
            .Node(1, subnet: Home).Node(2, subnet: Elsewhere).SeenBy(1)));
    }

    private static IEnumerable<string> Build(SwarmView? view) => FailureDomainWarnings.Build(view, isFounder: true);
}
