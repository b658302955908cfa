using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

/// <summary>What node 1, the founder, is told as its network grows and shrinks. Node 2 is called garage.</summary>
public sealed class SmallNetworkCheckTests
{
    private const string Ports = "forward the ports";

    private List<StoringNode> _remembered = [];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public void FewerNodesThanTheTarget_AreOneNextStep_AndNoProblem(int nodes)
    {
        var found = Check(CreateNetwork([.. Enumerable.Range(1, nodes)]));

        Assert.All(found, note => Assert.Equal(Severity.Note, note.Kind.Severity));
        Assert.Equal("weightswarm invite", Assert.Single(found, note => note.IsNextStep).Command);
    }

    [Theory]
    [InlineData("disk", "has a missing disk", "reconnect the disk")]
    [InlineData("deleted", "has a missing disk", "reconnect the disk")]
    [InlineData("overdue", "is offline", "switch the machine on")]
    [InlineData("gone", "has been offline for too long", "`weightswarm acknowledge few-copies`")]
    [InlineData("draining", "is draining", "`weightswarm invite`")]
    [InlineData("left", "has left the network", "`weightswarm invite`")]
    public void CopyThatFailsOrLeaves_IsOneProblem_ThatNamesItsNode(string failure, string cause, string remedy)
    {
        Check(CreateNetwork(1, 2, 3));

        var problem = Assert.Single(ListProblems(failure switch
        {
            "disk" => CreateNetwork(1, 3).Node(2).HoldsAway(2, awayMs: 1_000, 0),
            "deleted" => CreateNetwork(1, 3).Node(2, free: 0).MissesDisk(2),
            "overdue" => CreateNetwork(1, 2, 3).Node(2, absentMs: TimingProfile.Drill.NightMs + 1),
            "gone" => CreateNetwork(1, 2, 3).Node(2, absentMs: TimingProfile.Drill.GraceMs + 1),
            "draining" => CreateNetwork(1, 3).Node(2, draining: true),
            _ => CreateNetwork(1, 3),
        }));

        Assert.Equal("the copies on garage are missing", problem.Kind.Brief);
        Assert.Matches($@"because garage \(\w+\) {cause}$", problem.Text);
        Assert.Contains(remedy, problem.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, new[] { 1, 3 }, false)]
    [InlineData(true, new[] { 1, 3 }, true)]
    [InlineData(false, new[] { 1 }, true)]
    public void FinishedHandover_IsNoProblem_IfItHadNoDeadlineAndLeavesTwoLocations(
        bool hasDeadline, int[] others, bool isProblem)
    {
        Check(CreateNetwork([2, .. others]));
        var view = CreateNetwork(others).Node(2, draining: true).Holding(2, [0], [0]).SeenBy(1);
        var model = view.Models[0];
        var holders = model.Holders.Select(holder => holder with { Waits = !holder.Releasing.IsEmpty && !hasDeadline });
        view = view with { Models = [model with { Holders = [.. holders] }] };
        _remembered = DepartureTracker.Compare(_remembered, view, SwarmFixture.Now).Remembered;

        Assert.Equal(isProblem, ListProblems(CreateNetwork(others).Node(2, draining: true)).Count > 0);
        Assert.Equal(isProblem, ListProblems(CreateNetwork(others)).Count > 0);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void MissingDisk_IsNamedInTheModelsVerdict_ThoughItsCopyStillCounts(int target)
    {
        var swarm = CreateNetwork(1, 3).WithCopies(target).Node(2).HoldsAway(2, awayMs: 1_000, 0);
        var reach = PeerReachability.FromView(swarm.SeenBy(1), SwarmFixture.Now);

        var verdict = new ModelVerdictEvaluator(reach, new AdviceContext())
            .Decide(reach.View.Models[0], ModelHealthReport.Compute(reach).Models[0]);

        Assert.EndsWith("has a missing disk", verdict.Obstacle, StringComparison.Ordinal);
        Assert.EndsWith("reconnect the disk", verdict.Remedies.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(2, false)]
    [InlineData(4, true)]
    [InlineData(4, false)]
    public void WaitingHandover_IsANote_ThatNamesItsNode_AndItsCopyIsNotReliedOn(int nodes, bool drains)
    {
        Check(CreateNetwork([.. Enumerable.Range(1, nodes)]).WithCopies(nodes));
        var swarm = CreateNetwork([.. Enumerable.Range(1, nodes).Except([2])]).WithCopies(nodes)
            .Node(2, free: 0, draining: drains).HandsOver(2, 0);

        var found = Check(swarm);

        Assert.All(found, note => Assert.Equal(Severity.Note, note.Kind.Severity));
        Assert.Empty(Alert.FromDiagnostics(found));
        var handover = Assert.Single(found, note => note.Kind.Name == "handover");
        Assert.Equal("garage is handing copies over", handover.Kind.Brief);
        Assert.Equal(nodes == 2 ? "weightswarm invite" : "", handover.Command);
        Assert.DoesNotContain(
            ModelDiagnostics.CheckModels(PeerReachability.FromView(swarm.SeenBy(2), SwarmFixture.Now)),
            own => own.Kind.Severity > Severity.Note || own.Kind.Name == "handover");
        Assert.Equal(0, ModelHealthReport.FromView(swarm.SeenBy(1), SwarmFixture.Now).Count(ModelLossRisk.Safe));
    }

    [Fact]
    public void HandoverWithADeadline_IsADanger_ThatNamesItsNode_IfItLeavesOneCopy()
    {
        Assert.Empty(ListProblems(CreateNetwork(1, 3).Node(2, free: 0).Holding(2, [0], [0]).WithCopies(3)));
        _remembered = [];

        var problem = Assert.Single(ListProblems(CreateNetwork(1).Node(2, free: 0).Holding(2, [0], [0])));

        Assert.Equal(Severity.Danger, problem.Kind.Severity);
        Assert.Matches(@"about to delete .* because garage \(\w+\) is handing copies over$", problem.Text);
    }

    [Fact]
    public void OnlyCopy_IsStillALastCopy_WhileItsHandoverWaits()
    {
        var problem = Assert.Single(ListProblems(CreateNetwork().Node(1, free: 0).Node(2).HandsOver(2, 0)));

        Assert.Equal("a model is down to its last copy", problem.Kind.Brief);
    }

    [Fact]
    public void DeletedFolder_IsNamedAsTheCauseOfALastCopy()
    {
        var problems = ListProblems(CreateNetwork(1).Node(2, free: 0).MissesDisk(2));

        Assert.Equal(["no-spare-node", "model-at-risk"], problems.Select(problem => problem.Kind.Name));
        Assert.All(problems, problem => Assert.Matches(@"garage \(\w+\) has a missing disk$", problem.Text));
    }

    [Fact]
    public void MissingDisk_IsNoProblem_OnceItsNodeHasEverythingAgain() =>
        Assert.Empty(ListProblems(CreateNetwork(1, 2, 3).MissesDisk(2)));

    [Fact]
    public void OnlyFriendLeaves_IsShownAsOneProblem_WithoutAdviceOnPorts()
    {
        Check(CreateNetwork(1, 2));

        var problems = ListProblems(CreateNetwork(1));

        Assert.Equal(["no-spare-node", "model-at-risk"], problems.Select(problem => problem.Kind.Name));
        Assert.Single(problems.Select(problem => problem.Remedy).Distinct());
        Assert.Contains("garage", problems[0].Text, StringComparison.Ordinal);
        Assert.DoesNotContain(Ports, string.Concat(problems), StringComparison.Ordinal);
    }

    [Fact]
    public void Departures_AreReported_UntilEachHasAReplacement()
    {
        Check(CreateNetwork(1, 2, 3, 4));

        Assert.Contains("have left", Assert.Single(ListProblems(CreateNetwork(1, 4))).Text, StringComparison.Ordinal);
        Assert.Contains("has left", Assert.Single(ListProblems(CreateNetwork(1, 4, 5))).Text, StringComparison.Ordinal);
        Assert.Single(ListProblems(CreateNetwork(1, 4, 5)));
        Assert.Empty(ListProblems(CreateNetwork(1, 4, 5, 6)));
    }

    [Fact]
    public void Departure_IsNoProblem_IfTheOthersMeetTheTarget()
    {
        Check(CreateNetwork(1, 2, 3).WithCopies(2));

        Assert.Empty(ListProblems(CreateNetwork(1, 3).WithCopies(2)));
    }

    [Fact]
    public void SecondCopyThatStopsCounting_IsNoNextStep()
    {
        var view = Amend(CreateNetwork(1, 2).SeenBy(1), node => node with { Standing = MemberStanding.Unconfirmed });

        var problem = Assert.Single(ModelDiagnostics.CheckModels(PeerReachability.FromView(view, SwarmFixture.Now)));

        Assert.Equal(Severity.Danger, problem.Kind.Severity);
    }

    [Fact]
    public void BlockedNode_IsNoDeparture()
    {
        Check(CreateNetwork(1, 2, 3));
        var view = Amend(CreateNetwork(1, 2, 3).SeenBy(1), node => node with { Standing = MemberStanding.Blocked });

        Assert.Empty(DepartureTracker.Compare(_remembered, view, SwarmFixture.Now).Departed);
    }

    [Theory]
    [InlineData(2_000, true)]
    [InlineData(7_000, false)]
    public void Departure_SendsNoAlert_FromANodeThatHasJustStartedAndReachedNobody(long awakeMs, bool isDeferred)
    {
        Check(CreateNetwork(1, 2));
        var view = CreateNetwork(1, 2).Node(2, TimingProfile.Drill.GraceMs + 1).SeenBy(1);
        var reach = new PeerReachability(view, new(view, [], []), SwarmFixture.Now) { AwakeMs = awakeMs };

        var found = NetworkDiagnostics.Check(
            reach, departed: DepartureTracker.Compare(_remembered, view, SwarmFixture.Now).Departed);

        Assert.Equal(isDeferred, Assert.Single(found, each => each.Kind.Name == "no-spare-node").Deferred.Count > 0);
    }

    [Theory]
    [InlineData(2, 2, null)]
    [InlineData(2, 3, "weightswarm network set --copies 3")]
    [InlineData(3, 9, "weightswarm network set --copies 5")]
    [InlineData(5, 9, null)]
    public void LoweredTarget_IsMentioned_WhenMoreNodesCouldHoldCopies(int target, int nodes, string? command)
    {
        var found = Check(CreateNetwork(1, 2).Nodes(1, nodes).WithCopies(target));

        Assert.Equal(command, found.Find(note => note.Kind == DiagnosticKinds.TargetLow)?.Command);
    }

    [Fact]
    public void LoweredTarget_IsNotMentioned_WithoutFreeSpace()
    {
        var full = CreateNetwork(1, 2).WithCopies(2).Node(1, free: 0).Node(2, free: 0).Node(3, free: 0);

        Assert.DoesNotContain(Check(full), note => note.Kind == DiagnosticKinds.TargetLow);
    }

    private static SwarmFixture CreateNetwork(params int[] holders)
    {
        var swarm = new SwarmFixture().WithCopies(5).With(SwarmFixture.Model(0, slices: 1));
        foreach (var node in holders) swarm.Node(node).Holds(node, 0);
        return swarm;
    }

    private static SwarmView Amend(SwarmView view, Func<NodeView, NodeView> change) =>
        view.Nodes.TryGetValue(SwarmFixture.Id(2), out var garage)
            ? view with { Nodes = view.Nodes.SetItem(garage.Id, change(garage)) } : view;

    private List<Diagnostic> ListProblems(SwarmFixture swarm) =>
        Check(swarm).FindAll(found => found.Kind.Severity > Severity.Note);

    private List<Diagnostic> Check(SwarmFixture swarm)
    {
        var view = Amend(swarm.SeenBy(1), node => node with { Name = "garage" });
        var reach = PeerReachability.FromView(view, SwarmFixture.Now);
        (_remembered, var departed) = DepartureTracker.Compare(_remembered, view, SwarmFixture.Now);
        return
        [
            .. NetworkDiagnostics.Check(reach, isFounder: true, portAdvice: Ports, departed: departed),
            .. ModelDiagnostics.CheckModels(reach, isFounder: true, Ports, hasShrunk: departed.Count > 0),
        ];
    }
}
