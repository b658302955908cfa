using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Tests.Core.Swarm;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

/// <summary>Reports about copies that exist, but cannot be relied on.</summary>
public sealed class UncountedCopyTests
{
    private const string Lab = "45.66.1.2";

    private readonly MemberRig _net = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void CopiesWithADeadline_AreReported_EvenIfASingleCopyIsAccepted(bool drains)
    {
        var swarm = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, slices: 2)).Node(1, free: 0);
        foreach (var node in new[] { 2, 3 })
            swarm.Node(node, draining: drains).Holding(node, [0, 1], drains ? [0, 1] : [1]);
        var reach = PeerReachability.FromView(swarm.SeenBy(1), SwarmFixture.Now);

        var health = ModelHealthReport.Compute(reach).Models[0];
        var problem = Assert.Single(
            ModelDiagnostics.CheckModels(reach, accepted: new AcceptedCopies(null)),
            found => found.Kind.Severity > Severity.Note);

        Assert.Equal((2, 2, ModelLossRisk.Critical), (health.Counted, health.Leaving, health.Risk));
        Assert.Contains("org/model-0 are about to delete", problem.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void OnlyCopy_OnAnUnapprovedMember_IsNotLost()
    {
        _net.JoinServer(2, Lab);
        _net.SetRules(approval: true);

        AssertNotLost(_net.Core.View!);
    }

    [Fact]
    public void OnlyCopy_OverTheSubnetLimit_IsNotLost()
    {
        for (var member = 10; member <= 18; member++) _net.JoinServer(member, Lab);
        var view = _net.Core.View!;
        var ninth = view.Models[0].Holders.Single(holder => view.OverLimit.ContainsKey(holder.Node));

        AssertNotLost(view with { Models = [view.Models[0] with { Holders = [ninth] }] });
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(TestRecords.Hour, false)]
    public void NinthMemberOfASubnet_IsTold_UntilItIsApproved(long othersJoinAfterMs, bool isTold)
    {
        _net.Join(1, Lab);
        _net.JoinServer(MemberRig.FounderNode, "45.10.1.2");
        _net.Rig.Wait(othersJoinAfterMs);
        for (var member = 10; member < 18; member++) _net.JoinServer(member, Lab);
        _net.Report(MemberRig.FounderNode, (1, Lab));
        Assert.Equal(isTold, IsTold());

        _net.List(TestRecords.Founder, [1], []);
        Assert.False(IsTold());
    }

    [Fact]
    public void MemberThatItsWitnessHasNotSeen_IsTold()
    {
        _net.Join(1, Lab);
        _net.JoinServer(2, "45.10.1.2");
        _net.Report(2);
        Assert.True(IsTold());

        _net.Report(2, (1, Lab));
        Assert.False(IsTold());
    }

    private bool IsTold() => NetworkDiagnostics.Check(PeerReachability.FromView(_net.Core.View!, _net.Rig.Now))
        .Any(problem => problem.Kind.Name == "not-counted");

    private void AssertNotLost(SwarmView view)
    {
        var reach = PeerReachability.FromView(view, _net.Rig.Now);
        Assert.Equal(ModelLossRisk.Critical, ModelHealthReport.Compute(reach).Models[0].Risk);
        Assert.Contains(
            "only copies that do not count", Assert.Single(ModelDiagnostics.CheckModels(reach)).Text,
            StringComparison.Ordinal);
    }
}
