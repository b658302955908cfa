using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Web.Dashboard.Models;

namespace WeightSwarm.Tests.Web.Dashboard.Models;

public sealed class FailureDomainNodeGroupTests
{
    private const string Home = "v4:192.168.1.0/24", Elsewhere = "v4:203.0.113.0/24";

    [Fact]
    public void NodesSharingADomain_AreGrouped_OwnLocationFirst()
    {
        var swarm = new SwarmFixture().WithCopies(2, FailureDomainRule.Subnet)
            .Node(1, subnet: Elsewhere, site: "Ghent").Node(2, subnet: Home).Node(3, op: "acme").Node(4, subnet: Home)
            // Only the last node links the first and the third into one location.
            .Node(5, subnet: Elsewhere, op: "acme").LocatedIn(5, asn: 0, "BE");
        Assert.Equal(
            [("Your location", "4 2"), ("Ghent, acme, BE", "1 3 5"), ("Unknown location", "6")],
            GetLocations(swarm));
    }

    [Fact]
    public void PerNodeDomains_GiveEachMachineItsOwnLocation()
    {
        var swarm = new SwarmFixture().Node(1, subnet: Home).Node(4, subnet: Home);
        Assert.Equal(
            [("This machine", "4"), ("Another machine", "1")],
            GetLocations(swarm, 1, 4));
    }

    private static IEnumerable<(string, string)> GetLocations(SwarmFixture swarm, params int[] nodes)
    {
        int[] selected = nodes.Length > 0 ? nodes : [1, 2, 3, 4, 5, 6, 1];
        return FailureDomainNodeGroup.GroupNodes(swarm.SeenBy(4), selected.Select(SwarmFixture.Id))
            .Select(place => (place.Name,
            string.Join(
                ' ', place.Nodes.Select(node => Enumerable.Range(1, 6).Single(n => SwarmFixture.Id(n) == node)))));
    }
}
