using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

public sealed class FailureDomainsTests
{
    [Theory]
    [InlineData("10.8.0.0/24", false)]
    [InlineData("8.8.8.0/24", true)]
    [InlineData("127.0.0.0/24", true)]
    public void FromNode_UnlocatedNode_KeepsEverySubnetThatCannotBeAVpn(string subnet, bool isKept)
    {
        var view = new SwarmFixture().Node(1, subnet: $"v4:{subnet}").Unlocated(1).SeenBy(1);

        Assert.Equal(isKept, FailureDomains.FromNode(view.Nodes[view.Self]).Contains($"subnet {subnet}"));
    }

    [Fact]
    public void PickIndependent_BlockedNode_IsLeftOut()
    {
        var view = new SwarmFixture().Nodes(1, 2).SeenBy(1)
            .WithNode(2, node => node with { Standing = MemberStanding.Blocked });

        Assert.Equal(view.Self, Assert.Single(FailureDomains.PickIndependent(view, view.Nodes.Values)).Id);
    }
}
