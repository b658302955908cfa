using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using static WeightSwarm.Core.Common.Values.ModelLossRisk;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Core.Replication.Planning.Alerts;

/// <summary>The verdict and the alert for one model, as node 1 sees them with the real timers.</summary>
public sealed class AlertEvaluatorTests
{
    private const long Minute = 60_000, Hour = 60 * Minute;

    [Theory]
    [InlineData(4 * Minute, 0, Critical, AlertState.Deferred)]
    [InlineData(16 * Hour, 0, Critical, AlertState.Deferred)]
    [InlineData(17 * Hour, 0, Critical, AlertState.Due)]
    [InlineData(9 * Hour, 10 * Hour, Safe, AlertState.None)]
    [InlineData(11 * Hour, 10 * Hour, Critical, AlertState.Deferred)]
    [InlineData(60 * Hour, 70 * Hour, Safe, AlertState.None)]
    [InlineData(71 * Hour, 70 * Hour, Critical, AlertState.Due)]
    public void OtherHoldersOffline(long absentMs, long usualMs, ModelLossRisk risk, AlertState state)
    {
        var swarm = Create(copies: 3).Node(1).Node(2, absentMs).Node(3, absentMs).Holds(1, 0, 1).Holds(2, 0, 1)
            .Holds(3, 0, 1);
        var reach = Reach(swarm, usualMs);
        Assert.Equal((risk, 1, state), Judge(reach));
        Assert.Equal(state, new AlertEvaluator(reach).CheckIsolation());
    }

    [Theory]
    [InlineData(1, Safe, 2, AlertState.None)]
    [InlineData(2, Critical, 1, AlertState.Due)]
    [InlineData(3, Unreachable, 0, AlertState.Due)]
    public void MissingDisks_AlertAtOnce_EvenOnLaptops(int missing, ModelLossRisk risk, int online, AlertState state)
    {
        var swarm = Create(copies: 3).Nodes(1, 3);
        for (var node = 1; node <= 3; node++)
            _ = node <= missing ? swarm.HoldsAway(node, Minute, 0, 1) : swarm.Holds(node, 0, 1);
        Assert.Equal((risk, online, state), Judge(Reach(swarm, usualMs: 10 * Hour)));
    }

    [Fact]
    public void CopyThatFailedAnAudit_IsNoSource()
    {
        var reach = Reach(Create(copies: 1).Nodes(1, 2).Node(3, 17 * Hour).Holds(2, 0, 1).Holds(3, 0, 1));
        var failed = reach.View.FailedAudits.Add(new(Id(2), Model(0, 2).ModelId, 1), Now.UnixMs);
        reach = reach.WithView(reach.View with { FailedAudits = failed });
        Assert.Equal((Unreachable, 0, AlertState.Due), Judge(reach));
    }

    [Theory]
    [InlineData(0, AlertState.None)]
    [InlineData(48 * Hour, AlertState.Due)]
    public void Repair_CountsOnlyWhileItAdvances(long quietMs, AlertState state)
    {
        var swarm = Create(copies: 2).Node(1).Node(2, 17 * Hour).Node(3).Holds(1, 0, 1).Holds(2, 0, 1);
        Assert.Equal((Critical, 1, state), Judge(Reach(swarm.Claims(3, 0, quietMs: quietMs))));
    }

    [Fact]
    public void NewModel_ThatTheOnlyFriendIsCopying_IsNoProblem() => Assert.Equal(
        (Critical, 1, AlertState.None),
        Judge(Reach(Create(copies: 5).Nodes(1, 2).Holds(1, 0, 1).Holds(2, 0).Claims(2, 1))));

    [Theory]
    [InlineData(8 * Hour, 10 * Hour, 100 * Gigabyte, AlertState.None)]
    [InlineData(8 * Hour, 0, 100 * Gigabyte, AlertState.Deferred)]
    [InlineData(17 * Hour, 0, 100 * Gigabyte, AlertState.Due)]
    [InlineData(8 * Hour, 10 * Hour, 0, AlertState.Due)]
    public void NewModel_WaitsForASleepingFriend_OnlyIfThatHasRoom(
        long absentMs, long usualMs, long free, AlertState state) => Assert.Equal(
        (Critical, 1, state), Judge(Reach(Create(copies: 5).Node(1).Node(2, absentMs, free).Holds(1, 0, 1), usualMs)));

    [Fact]
    public void LostPart_AlertsAtOnce_WhileOthersSleep() => Assert.Equal(
        (Lost, 0, AlertState.Due), Judge(Reach(Create(copies: 2).Node(1).Node(2, Hour).Holds(1, 0), 10 * Hour)));

    [Theory]
    [InlineData(true, Minute, AlertState.Deferred)]
    [InlineData(true, Hour, AlertState.Due)]
    [InlineData(false, Minute, AlertState.Deferred)]
    [InlineData(false, Hour, AlertState.Due)]
    public void NodeThatSlept_DoesNotTrustWhatItLastKnew(bool hasPeers, long awakeMs, AlertState state)
    {
        var view = Create(copies: 2).Node(1).Node(2, 60 * Hour).Server(3, relays: false).Holds(1, 0, 1).Holds(2, 0, 1)
            .SeenBy(1);
        var reach = new PeerReachability(view, new(view, [], hasPeers ? [Id(3)] : []), Now) { AwakeMs = awakeMs };
        Assert.Equal((Critical, 1, state), Judge(reach));
    }

    [Theory]
    [InlineData(0, AlertState.None)]
    [InlineData(Hour, AlertState.Deferred)]
    [InlineData(17 * Hour, AlertState.Due)]
    public void DeathOfTheOnlyReachableMember_IsNoticed_DespiteAPeerOnTheLan(long absentMs, AlertState state)
    {
        var swarm = Create(copies: 2).Nodes(1, 2).BehindNat(usesRelays: true, 1, 2).Server(3, relays: true, absentMs);
        Assert.Equal(state, new AlertEvaluator(Reach(swarm)).CheckIsolation());
    }

    [Theory]
    [InlineData(0, AlertState.Due)]
    [InlineData(4 * Hour, AlertState.Deferred)]
    [InlineData(17 * Hour, AlertState.Due)]
    public void HolderBehindNat_IsAwaited_WhileTheOnlyReachableMemberSleeps(long absentMs, AlertState state)
    {
        var swarm = Create(copies: 2).Node(1).Node(2, 18 * Hour).BehindNat(usesRelays: true, 1, 2)
            .Server(3, relays: true, absentMs).Holds(1, 0, 1).Holds(2, 0, 1);
        Assert.Equal((Critical, 1, state), Judge(Reach(swarm)));
    }

    private static SwarmFixture Create(int copies) =>
        new SwarmFixture().WithCopies(copies, timings: TimingProfile.Real).With(Model(0, slices: 2));

    private static PeerReachability Reach(SwarmFixture swarm, long usualMs = 0)
    {
        var view = swarm.SeenBy(1);
        foreach (var node in view.Nodes.Values)
            view = view with { Nodes = view.Nodes.SetItem(node.Id, node with { UsualAbsenceMs = usualMs }) };
        return PeerReachability.FromView(view, Now);
    }

    private static (ModelLossRisk Risk, int Online, AlertState State) Judge(PeerReachability reach)
    {
        var health = Assert.Single(ModelHealthReport.Compute(reach).Models);
        var atRisk = new AlertEvaluator(reach).FindModelsAtRisk().SingleOrDefault();
        return (health.Risk, health.Online, atRisk?.State ?? AlertState.None);
    }
}
