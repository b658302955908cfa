using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

public sealed class NetworkDiagnosticsTests
{
    private static List<Diagnostic> Check(SwarmView view, AcceptedCopies? saved = null)
    {
        var reach = PeerReachability.FromView(view, SwarmFixture.Now);
        var accepted = saved is null ? null : CopyCountAcknowledgement.Review(saved, reach);
        return [.. NetworkDiagnostics.Check(reach, accepted)];
    }

    private static string? GetDiagnosticName(SwarmView view) => Check(view).SingleOrDefault()?.Kind.Name;

    private static SwarmFixture CreateFriends() => new SwarmFixture().WithCopies(5).With(SwarmFixture.Model(0, 1))
        .Nodes(1, 3).Holds(1, 0).Holds(2, 0);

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
    public void TwoFriendsWithTwoCopies_GetANote_UntilACopyFails()
    {
        var swarm = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, slices: 1)).Nodes(1, 2).Holds(1, 0);
        var note = Assert.Single(Check(swarm.SeenBy(1))).Kind;
        Assert.Equal((Severity.Note, "a third node could replace a lost copy"), (note.Severity, note.Brief));
        swarm.HoldsAway(2, awayMs: 1_000, 0);
        Assert.Equal(Severity.Attention, Assert.Single(Check(swarm.SeenBy(1))).Kind.Severity);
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

    [Theory]
    [InlineData(5_000, 0, Severity.Attention, true)]
    [InlineData(7_000, 0, Severity.Attention, false)]
    [InlineData(7_000, 9_000, Severity.Note, false)]
    public void NobodyOnline_IsGradedByTheAbsence_AndHidesNoLastingProblem(
        long absentMs, long usualMs, Severity severity, bool isDeferred)
    {
        var view = new SwarmFixture().Node(1).Node(2, absentMs).SeenBy(1);
        var other = view.Nodes[SwarmFixture.Id(2)] with { UsualAbsenceMs = usualMs };
        var found = Check(view with { Nodes = view.Nodes.SetItem(other.Id, other) });
        Assert.Equal(["nobody-online", "no-spare-node"], found.Select(problem => problem.Kind.Name));
        Assert.Equal((severity, isDeferred), (found[0].Kind.Severity, found[0].Deferred.Count > 0));
    }

    [Fact]
    public void FewCopies_ReplacesTheNextStep_AlsoAtNight()
    {
        var swarm = CreateFriends().Holds(3, 0);
        Assert.Equal("few-copies", Assert.Single(Check(swarm.SeenBy(1), new(Nodes: 3))).Kind.Name);
        swarm.Node(3, absentMs: TimingProfile.Drill.NightMs);
        Assert.Equal("few-copies", Assert.Single(Check(swarm.SeenBy(1), new(Nodes: 3))).Kind.Name);
    }

    [Fact]
    public void FewCopies_LapsesAfterAnyLoss() => Assert.All(
        [
            CreateFriends().Holds(3, 0).Node(3, absentMs: TimingProfile.Drill.NightMs + 1),
            CreateFriends().Holds(3, 0).Node(3, absentMs: TimingProfile.Drill.GraceMs + 1),
            CreateFriends().Node(3, draining: true),
            CreateFriends().HoldsAway(3, awayMs: 1_000, 0),
        ],
        swarm => Assert.Equal("no-spare-node", Assert.Single(Check(swarm.SeenBy(1), new(Nodes: 3))).Kind.Name));

    [Fact]
    public void FewCopies_FollowsAGrowingNetwork_UntilItHasASpareNode()
    {
        static AcceptedCopies? Review(int nodes) => CopyCountAcknowledgement.Review(
            new AcceptedCopies(Nodes: 2, SingleCopyModels: 1),
            PeerReachability.FromView(CreateFriends().Nodes(1, nodes).SeenBy(1), SwarmFixture.Now));
        Assert.Equal(new AcceptedCopies(Nodes: 5, SingleCopyModels: 0), Review(5));
        Assert.Null(Review(6));
    }
}
