using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

public sealed class ReachabilityDiagnosticsTests
{
    private const int Server = 9;
    private const string Ports = "6890 (TCP) and 6891 (TCP and UDP)", Overlay = "v4:100.64.0.0/24";

    private static readonly string _advice = PortForwardingAdvice.Format(6890, 6891);

    private static SwarmFixture CreateHomes(bool relays = false) => new SwarmFixture().WithCopies(1)
        .With(Model(0, slices: 2)).Nodes(1, 3).BehindNat(usesRelays: true, 1, 2, 3).Server(Server, relays);

    private static PeerReachability GetReach(SwarmFixture swarm, bool hasPeers = true)
    {
        var view = swarm.SeenBy(1);
        return new PeerReachability(view, new NodeConnectivity(view, [], hasPeers ? [Id(Server)] : []), Now);
    }

    private static UnreachableModelReplicas CheckModel(SwarmFixture swarm, bool hasPeers = true) =>
        GetReach(swarm, hasPeers).Check(swarm.SeenBy(1).Models[0]);

    private static Diagnostic? Diagnose(SwarmFixture swarm) =>
        UnreachableHolderDiagnostics.Check(GetReach(swarm), _advice);

    private static SwarmFixture CreateSubnets(params string[] subnets)
    {
        var swarm = new SwarmFixture().WithCopies(3, FailureDomainRule.Subnet).With(Model(0, slices: 1)).Holds(1, 0);
        foreach (var (index, subnet) in subnets.Index())
        {
            swarm.Node(index + 1, subnet: subnet);
            if (!subnet.StartsWith("v4:45.", StringComparison.Ordinal)) swarm.Unlocated(index + 1);
        }
        return swarm;
    }

    [Fact]
    public void Slice_IsUnreachable_OnlyWithoutAnyReachableHolder()
    {
        var partial = CheckModel(CreateHomes().Holds(2, 0, 1).Holds(Server, 0));
        Assert.Equal((Id(2), UnreachableReason.NoPath), Assert.Single(partial.Holders));
        Assert.Equal(1, partial.Slices);
        Assert.Equal(0, CheckModel(CreateHomes().Holds(2, 0, 1).Holds(Server, 0).Holds(1, 1)).Slices);
        Assert.Equal(2, CheckModel(CreateHomes().Holds(2, 0, 1).HoldsAway(Server, 1_000, 0, 1)).Slices);
        Assert.Empty(CheckModel(CreateHomes(relays: true).Holds(2, 0, 1)).Holders);
    }

    [Fact]
    public void DialableHolder_IsUnreachable_IfOfflineOrThisNodeIsCutOff()
    {
        var offline = CheckModel(CreateHomes().Node(4, absentMs: 5_000).Holds(4, 0, 1));
        Assert.Equal((UnreachableReason.Offline, 2), (Assert.Single(offline.Holders).Reason, offline.Slices));
        var cutOff = CheckModel(CreateHomes().Holds(Server, 0, 1), hasPeers: false);
        Assert.Equal((UnreachableReason.CutOff, 2), (Assert.Single(cutOff.Holders).Reason, cutOff.Slices));
    }

    [Fact]
    public void UnrestorableModel_NamesHolderAndPorts()
    {
        var problem = Diagnose(CreateHomes().Holds(2, 0, 1))!;
        Assert.Contains("org/model-0 cannot be restored here", problem.Text, StringComparison.Ordinal);
        Assert.Contains(Id(2).ShortId, problem.Text, StringComparison.Ordinal);
        Assert.Contains(Ports, problem.Remedy, StringComparison.Ordinal);
        Assert.Empty(problem.Command);
    }

    [Fact]
    public void UnreachableHolder_IsNoProblem_IfNothingDependsOnIt()
    {
        Assert.Null(Diagnose(CreateHomes().Holds(2, 0, 1).Holds(Server, 0, 1)));
        Assert.Null(Diagnose(CreateHomes(relays: true).WithCopies(2).Holds(2, 0, 1)));
    }

    [Fact]
    public void HolderThatCannotUseTheRelay_NeedsOpenPorts() => Assert.Contains(
        "forward", Diagnose(CreateHomes(relays: true).BehindNat(usesRelays: false, 2).Holds(2, 0, 1))!.Remedy,
        StringComparison.Ordinal);

    [Fact]
    public void LastCopy_WithStalledFetches_IsAtRisk_ForLackOfAPath()
    {
        var swarm = CreateHomes().WithCopies(2).Holds(1, 0, 1).Claims(2, 0).Claims(2, 1);
        var atRisk = Assert.Single(
            ModelDiagnostics.CheckModels(GetReach(swarm), portAdvice: _advice));
        Assert.Equal(Diagnose(swarm)!.Remedy, atRisk.Remedy);
    }

    [Fact]
    public void NodeWithoutPeers_NamesPorts() => Assert.All(
        [
            NetworkDiagnostics.CreateNotJoined(_advice),
            SmallNetworkCheck.CreateNote(
                GetReach(new SwarmFixture().Nodes(1, 1), hasPeers: false), new AdviceContext(PortAdvice: _advice)),
            NetworkDiagnostics.CreateIsolated(GetReach(new SwarmFixture().Nodes(1, 2), hasPeers: false), _advice),
        ],
        problem => Assert.Contains(Ports, problem.ToString(), StringComparison.Ordinal));

    [Theory]
    [InlineData(true, "^WeightSwarm was stopped on .+: have it restarted, and check with `weightswarm peers`")]
    [InlineData(false, "^Check that this machine is online")]
    public void IsolatedNode_SuspectsItsConnection_UnlessTheOthersWereStopped(bool haveStopped, string remedy)
    {
        var cutOff = GetReach(new SwarmFixture().Nodes(1, 2), hasPeers: false);
        var reach = new PeerReachability(cutOff.View, cutOff.Connectivity, Now) { HaveOthersStopped = haveStopped };

        Assert.Matches(remedy, NetworkDiagnostics.CreateIsolated(reach.WithView(reach.View), _advice).Remedy);
    }

    [Fact]
    public void SecondCopy_WithoutAPath_IsReported() => Assert.StartsWith(
        "Only one copy of org/model-0 can be read here",
        Diagnose(CreateHomes().WithCopies(2).Holds(2, 0, 1).Holds(Server, 0, 1))!.Text, StringComparison.Ordinal);

    [Theory]
    [InlineData(5_000, true)]
    [InlineData(7_000, false)]
    public void OfflineRelay_DefersTheAlertForANight(long absentMs, bool isDeferred) => Assert.Equal(
        isDeferred, Diagnose(CreateHomes().Server(8, relays: true, absentMs).Holds(2, 0, 1))!.Deferred.Count > 0);

    [Fact]
    public void ClosedPorts_WithRelay_NeedNoAction()
    {
        var note = PortDiagnostics.CreateRelayed(6890, 6891);
        Assert.Equal(("ports-closed", Severity.Note, ""), (note.Kind.Name, note.Kind.Severity, note.Command));
        Assert.StartsWith("No action is needed", note.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void SharedSubnet_OffersItsCommand_OnlyToTheFounder()
    {
        const string Command = "weightswarm network set --domains node";
        var view = CreateSubnets(Overlay, Overlay, Overlay).SeenBy(1);
        var (founder, member) = (SharedSubnetCheck.Check(view, Now, true)!, SharedSubnetCheck.Check(view, Now, false)!);
        Assert.Contains("3 of the 3 nodes", founder.Text, StringComparison.Ordinal);
        Assert.Equal(("weightswarm network members", founder.Command), (founder.Command, member.Command));
        Assert.Contains($"`{Command}`. Copies in one home", founder.Remedy, StringComparison.Ordinal);
        Assert.Contains(Command, member.Remedy, StringComparison.Ordinal);
        var atRisk = ModelDiagnostics.CheckModels(PeerReachability.FromView(view, Now), isFounder: true);
        Assert.Equal(founder.Remedy, Assert.Single(atRisk).Remedy);
    }

    [Theory]
    [InlineData(true, Overlay, Overlay, "v4:45.1.1.0/24")]
    [InlineData(true, "v6:fd7a:115c:a1e0::/48", "v6:fd7a:115c:a1e0::/48", "v4:45.1.1.0/24")]
    [InlineData(true, "v4:45.1.1.0/24", "v4:45.1.1.0/24")]
    [InlineData(false, "v4:45.1.1.0/24", "v4:45.1.1.0/24", "v4:45.2.1.0/24")]
    [InlineData(true, Overlay, "v4:45.1.1.0/24", "v4:45.2.1.0/24")]
    [InlineData(false, Overlay, "v4:45.1.1.0/24", "v4:45.2.1.0/24", "v4:45.3.1.0/24")]
    [InlineData(false, Overlay)]
    public void SharedSubnet_IsReported_IfItPreventsCopies(bool isReported, params string[] subnets) =>
        Assert.Equal(isReported, SharedSubnetCheck.Check(CreateSubnets(subnets).SeenBy(1), Now, true) is not null);
}
