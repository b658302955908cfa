using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

public sealed class NetworkDiagnosticsTests
{
    private static string? GetDiagnosticName(SwarmView? view) =>
        NetworkDiagnostics.CheckMembership(view, SwarmFixture.Now)?.Kind.Name;

    [Fact]
    public void SpareNode_RequiresMoreNodesThanTargetCopies()
    {
        Assert.Equal("no-spare-node", GetDiagnosticName(new SwarmFixture().WithCopies(2).Nodes(1, 1).SeenBy(1)));
        Assert.Equal("no-spare-node", GetDiagnosticName(new SwarmFixture().WithCopies(2).Nodes(1, 2).SeenBy(1)));
        Assert.Null(GetDiagnosticName(new SwarmFixture().WithCopies(2).Nodes(1, 3).SeenBy(1)));
        Assert.Equal(
            "no-spare-node",
            GetDiagnosticName(new SwarmFixture().WithCopies(2).Nodes(1, 2).Node(3, draining: true).SeenBy(1)));
    }

    [Fact]
    public void SpareNode_InSameSubnet_DoesNotCount()
    {
        var swarm = new SwarmFixture().WithCopies(2, FailureDomainRule.Subnet).Node(1, subnet: "v4:10.0.1.0/24")
            .Node(2, subnet: "v4:10.0.2.0/24").Node(3, subnet: "v4:10.0.2.0/24");
        Assert.Equal("no-spare-node", GetDiagnosticName(swarm.SeenBy(1)));
        Assert.Null(GetDiagnosticName(swarm.Node(3, subnet: "v4:10.0.3.0/24").SeenBy(1)));
    }

    [Fact]
    public void NoDonation_IsReported_OnlyIfNothingIsSeeded()
    {
        var view = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, slices: 1)).Nodes(1, 4).SeenBy(1);
        view = view with { Nodes = view.Nodes.SetItem(view.Self, view.Nodes[view.Self] with { DonatedBytes = 0 }) };
        Assert.Equal("no-donation", GetDiagnosticName(view));
        var holder = new ModelSlicesOnNode(view.Self, SliceSet.All(1), SliceSet.Empty, InPlace: true);
        Assert.Null(GetDiagnosticName(view with { Models = [view.Models[0] with { Holders = [holder] }] }));
    }

    [Fact]
    public void NobodyOnline_IsReported_WhenPeersAreAbsentOrUnknown()
    {
        Assert.Equal("nobody-online", GetDiagnosticName(null));
        Assert.Equal(
            "nobody-online", GetDiagnosticName(new SwarmFixture().Nodes(1, 1).Node(2, absentMs: 5_000).SeenBy(1)));
    }

    /// <summary>A node without links does not mark any peer as absent.</summary>
    [Theory]
    [InlineData(2_000, null)]
    [InlineData(4_000, "nobody-online")]
    public void NobodyOnline_IsReported_AfterAPeriodWithoutLinks(long silentMs, string? name)
    {
        var view = new SwarmFixture().WithCopies(2).Nodes(1, 3).SeenBy(1);
        Assert.Equal(name, NetworkDiagnostics.CheckMembership(view, SwarmFixture.Now, silentMs)?.Kind.Name);
    }
}
