using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Core.Replication.Holdings.ReleaseRig;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

/// <summary>
/// Node 1 hands over a slice in a network with fewer nodes than its target of five. Each test removes one condition
/// under which two proofs are enough.
/// </summary>
public sealed class HandoverFloorTests
{
    private const long Hour = 3_600_000, SliceBytes = 64 << 20;

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(4, true)]
    public void NoOtherTaker_TwoProofsAreEnough(int others, bool isReleased) =>
        Assert.Equal(isReleased, HandsOver(new ReleaseRig(others, copies: 5)));

    [Theory]
    [InlineData(SliceBytes / 2, 0, 0, true)]
    [InlineData(SliceBytes, 0, 0, true)]
    [InlineData(2 * SliceBytes, 0, 0, false)]
    [InlineData(2 * SliceBytes, 10, 0, false)]
    [InlineData(2 * SliceBytes, 30, 0, true)]
    [InlineData(2 * SliceBytes, 30, 48, false)]
    public void NodeWithRoom_IsAwaited_WhileItIsOnlineOrAsleep(
        long freeBytes, int absentHours, int usualHours, bool isReleased)
    {
        var rig = WithEmptyNode(new ReleaseRig(others: 2, copies: 5), node => node with
        {
            Name = "garage",
            FreeBytes = freeBytes,
            AbsentSinceMs = absentHours == 0 ? null : SwarmFixture.NowMs - absentHours * Hour,
            UsualAbsenceMs = usualHours * Hour,
        });

        Assert.Equal(isReleased, HandsOver(rig));
        if (isReleased) return;
        Assert.Equal(("waiting for garage to copy it", 3), (rig.Release.StatusText, rig.Release.Needed));
    }

    /// <summary>The planner fetches only whole copies, so this node would never start.</summary>
    [Fact]
    public void NodeWithRoomForAFragment_IsNotAwaited()
    {
        var rig = new ReleaseRig(others: 2, slices: 4, copies: 5);

        Assert.True(HandsOver(WithEmptyNode(rig, node => node with { FreeBytes = 3 * SliceBytes }), CreateDemand(4)));
    }

    [Theory]
    [InlineData("draining")]
    [InlineData("closed")]
    [InlineData("unreachable")]
    [InlineData("new")]
    public void NodeThatMayNeverStart_IsNotAwaited(string why)
    {
        var rig = WithEmptyNode(new ReleaseRig(others: 2, copies: 5), node => node with
        {
            Draining = why == "draining",
            AcceptsNothingNew = why == "closed",
            IsDialable = why != "unreachable",
            ProbationEndMs = why == "new" ? long.MaxValue : null,
        });
        for (var holder = 1; holder <= 3; holder++)
            rig.View = rig.View.WithNode(holder, node => node with { IsDialable = false });

        Assert.True(HandsOver(rig));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void TargetMetOnlyWithASleeper_IsRequired_IfAnotherNodeHasRoom(bool hasRoom)
    {
        var rig = WithEmptyNode(
            new ReleaseRig(others: 3, copies: 3), node => hasRoom ? node : node with { FreeBytes = 0 });
        rig.View = rig.View.WithNode(4, node => node with { AbsentSinceMs = SwarmFixture.NowMs - Hour });

        Assert.Equal(!hasRoom, HandsOver(rig));
    }

    [Theory]
    [InlineData("new")]
    [InlineData("draining")]
    [InlineData("shrinking")]
    [InlineData("same place")]
    public void SecondHolder_ThatIsNoSafeLocation_DoesNotCount(string why)
    {
        var rig = new ReleaseRig(others: 2, copies: 5);
        rig.View = why switch
        {
            "new" => rig.View.WithNode(3, node => node with { ProbationEndMs = long.MaxValue }),
            "draining" => rig.View.WithNode(3, node => node with { Draining = true }),
            "shrinking" => rig.View.WithHolding(3, holding => holding with { Releasing = SliceSet.All(1) }),
            _ => rig.View.WithNode(2, MoveToAttic).WithNode(3, MoveToAttic) with
            {
                Policy = rig.View.Policy with { Domains = FailureDomainRule.Subnet },
            },
        };

        Assert.False(HandsOver(rig));

        static NodeView MoveToAttic(NodeView node) => node with { Site = "attic" };
    }

    [Fact]
    public void HolderThatAnnouncedFirst_DoesNotCount_EvenIfGossipIsLate() =>
        Assert.False(HandsOver(new ReleaseRig(others: 2, copies: 5), ticketMs: 1));

    [Fact]
    public void RequestThatNeedsTheTarget_Waits() =>
        Assert.False(HandsOver(new ReleaseRig(others: 4, copies: 5), CreateDemand() with { NeedsTarget = true }));

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    public void Consent_LeavesOneFullyProvedCopy_OnlyIfThereIsNoSecond(int others, int left)
    {
        var rig = new ReleaseRig(others, copies: 5);

        HandsOver(rig, CreateDemand() with { MayLeaveOneCopy = [Model] });

        Assert.Equal(left, rig.GetOutputs<CoreOutput.TrashSliceRequest>().Sum(release => release.CopiesLeft));
        Assert.All(
            rig.GetOutputs<CoreOutput.PossessionChallengeRequest>(),
            challenge => Assert.Equal(left == 1, challenge.NeedsEveryPiece));
    }

    [Fact]
    public void Consent_StillWaitsForANodeWithRoom() => Assert.False(HandsOver(
        WithEmptyNode(new ReleaseRig(others: 1, copies: 5), node => node),
        CreateDemand() with { MayLeaveOneCopy = [Model] }));

    [Fact]
    public void NodeThatJoinsDuringTheWait_IsAwaited_WithoutTheLongBackoff()
    {
        var rig = new ReleaseRig(others: 2, copies: 5);
        rig.Drain();

        WithEmptyNode(rig, node => node).Plan(Timings.ReleaseWaitMs);
        rig.Prove();

        Assert.Equal((ReleasePhase.BackingOff, Timings.PlanMs), (rig.Release.Phase, rig.Release.DueInMs));
    }

    private static ReleaseRig WithEmptyNode(ReleaseRig rig, Func<NodeView, NodeView> change)
    {
        var node = change(new NodeView { Id = SwarmFixture.Id(9), DonatedBytes = 1L << 40, FreeBytes = 1L << 40 });
        rig.View = rig.View with { Nodes = rig.View.Nodes.Add(node.Id, node) };
        return rig;
    }

    /// <summary>Runs one attempt, in which every holder that is asked gives a proof.</summary>
    private static bool HandsOver(ReleaseRig rig, FreeUpSpaceRequest? demand = null, long ticketMs = 0)
    {
        rig.Manager.SetDemands([demand ?? CreateDemand()]);
        rig.Plan();
        rig.Plan(Timings.ReleaseStepMs);
        rig.Plan(Timings.ReleaseWaitMs);
        rig.Prove(ticketMs);
        return rig.GetOutputs<CoreOutput.TrashSliceRequest>().Count > 0;
    }
}
