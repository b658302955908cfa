using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Node.Networking.Finding;

/// <summary>The models that strangers can get from a network of a home (node 1) and a server (node 2).</summary>
public sealed class OutsiderReachTests
{
    [Theory]
    [InlineData(false, 6890u, true)]
    [InlineData(true, 6890u, false)]
    [InlineData(true, 0u, true)]
    public void ModelInAHome_NeedsAReachableGateway(bool hasGateway, uint port, bool isReported) =>
        Assert.Equal(isReported, IsReported(Create().Holds(1, 0, 1), new() { FindableGateway = hasGateway }, port));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void ReachableHolder_HelpsOnlyIfFindable(bool isUnfindable) =>
        Assert.Equal(isUnfindable, IsReported(Create().Holds(2, 0, 1), new() { Unfindable = isUnfindable }));

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void UntestedPorts_CountAsOpen_OnlyOnThisNode(int holder, bool isReported)
    {
        var reach = PeerReachability.FromView(Create().Holds(holder, 0, 1).SeenBy(1), Now);

        var unanswered = new OutsiderReach(reach, isSelfOpen: true).ListUnanswered(CreateRecords(new(), port: 0));

        Assert.Equal(isReported, unanswered.Any());
    }

    [Fact]
    public void GatewayThatDeclinesTheModel_DoesNotHelp() => Assert.True(IsReported(
        Create().Holds(1, 0, 1).Declining(2, new ModelDeclineRule { Name = "org/*" }),
        new() { FindableGateway = true }));

    [Fact]
    public void OnlyCompletePublicModels_AreReported()
    {
        Assert.True(IsReported(Create().Holds(1, 0).Holds(2, 1), new()));
        Assert.False(IsReported(Create().Holds(1, 0), new()));
        Assert.False(IsReported(Create(wasPublic: false).Holds(1, 0, 1), new()));
    }

    [Fact]
    public void ClosedPorts_NeedAction_IfTheyShutOutsidersOut() => Assert.DoesNotContain(
        "No action", PortDiagnostics.CreateRelayed(6890, 6891, isHarmless: false).Remedy, StringComparison.Ordinal);

    [Fact]
    public void OtherSources_AreCompleteHolders_OrGatewaysOfACompleteModel()
    {
        Assert.True(IsSource(Create().Holds(2, 0, 1), new()));
        Assert.False(IsSource(Create().Holds(2, 0, 1), new() { Unfindable = true }));
        Assert.False(IsSource(Create().Holds(1, 0).Holds(2, 1), new()));
        Assert.True(IsSource(Create().Holds(1, 0, 1), new() { FindableGateway = true }));
        Assert.False(IsSource(Create(), new() { FindableGateway = true }));
        Assert.True(IsSource(Create(), new() { FindableGateway = true }, isSeeded: true));
    }

    [Theory]
    [InlineData("two homes", true)]
    [InlineData("one home", false)]
    [InlineData("one VPN", false)]
    [InlineData("second server", false)]
    [InlineData("second server, briefly off", false)]
    [InlineData("second server, long gone", true)]
    public void OnlyOpenNode_IsNamed_IfAtLeastTwoOthersDependOnIt(string others, bool isNamed)
    {
        var (homes, records) = (Create().Node(3).BehindNat(usesRelays: true, 1, 3), CreateRecords(new(), 6890));
        records[Id(4)] = records[Id(2)];
        var swarm = others switch
        {
            "two homes" => homes,
            "one home" => Create().BehindNat(usesRelays: true, 1),
            "one VPN" => Create().Node(3),
            "second server" => homes.Server(4, relays: true),
            "second server, briefly off" => homes.Server(4, relays: true, absentMs: 1_000),
            _ => homes.Server(4, relays: true, absentMs: 48 * 3_600_000),
        };

        var only = new OutsiderReach(PeerReachability.FromView(swarm.SeenBy(1), Now)).FindOnlyOpenNode(records);

        Assert.Equal(isNamed ? Id(2) : null, only);
    }

    private static bool IsSource(SwarmFixture swarm, V1.Node server, bool isSeeded = false)
    {
        var view = swarm.SeenBy(1);
        return new OutsiderReach(PeerReachability.FromView(view, Now))
            .ListOtherSources(view.Models[0], CreateRecords(server, 6890), Id(1), isSeeded).Contains(Id(2));
    }

    private static SwarmFixture Create(bool wasPublic = true) => new SwarmFixture().Nodes(1, 2)
        .With(Model(0, slices: 2) with { ProofHash = Id(9).Hash, WasPublic = wasPublic });

    private static bool IsReported(SwarmFixture swarm, V1.Node server, uint port = 6890) =>
        new OutsiderReach(PeerReachability.FromView(swarm.SeenBy(1), Now))
            .ListUnanswered(CreateRecords(server, port)).Any();

    private static Dictionary<NodeId, V1.Node> CreateRecords(V1.Node server, uint port)
    {
        server.Endpoints.Add(new V1.Endpoint { Ip = ByteString.CopyFrom(45, 10, 1, 2), GossipPort = port });
        return new() { [Id(1)] = new(), [Id(2)] = server };
    }
}
