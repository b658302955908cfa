using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Core.Replication.Holdings.ReleaseRig;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

/// <summary>Tests how the <see cref="ReleaseManager"/> reacts to what happens during a release.</summary>
public sealed class PendingReleaseTests
{
    [Theory]
    [InlineData("nothing", 1)]
    [InlineData("pin", 0)]
    [InlineData("volume", 0)]
    [InlineData("monitors", 0)]
    [InlineData("earlier ticket", 0)]
    public void Trim_ChangeAfterTheLastPlannerPass_KeepsTheCopy(string change, int released)
    {
        var rig = new ReleaseRig(others: 4);
        rig.AwaitTrims();
        rig.Plan(Timings.ReleaseWaitMs);

        if (change == "pin") rig.Replication.SetPinned([Model]);
        if (change == "volume") rig.Replication.Holdings.SetAway(Model, SliceSet.All(1), Timings, rig.Now);
        if (change == "monitors") rig.Conditions = rig.Conditions with { MonitorsUnreachable = true };
        rig.Prove(ticketMs: change == "earlier ticket" ? 1 : 0);

        Assert.Equal(released, rig.GetOutputs<CoreOutput.TrashSliceRequest>().Count);
    }

    [Fact]
    public void Drain_ModelLeavesTheCatalogue_IsWithdrawnAtOnce()
    {
        var rig = new ReleaseRig(others: 2);
        rig.Drain();

        rig.View = rig.View with { Models = [] };
        rig.Plan();

        Assert.Equal(ReleasePhase.BackingOff, rig.Release.Phase);
    }

    [Theory]
    [InlineData(1, ReleaseReason.Shrink)]
    [InlineData(2, ReleaseReason.Drain)]
    public void Reason_FollowsTheRequest_OnlyUntilTheAnnouncement(int others, ReleaseReason reason)
    {
        var rig = new ReleaseRig(others);
        rig.Drain();

        rig.Manager.SetDemands([CreateDemand(reason: ReleaseReason.Shrink)]);
        rig.Plan();

        Assert.Equal(reason, rig.Release.Reason);
    }

    [Fact]
    public void Proofs_ForAnEarlierAttempt_DoNotCompleteTheNextOne()
    {
        var rig = StartAttemptThatTimesOut();
        var earlier = rig.GetOutputs<CoreOutput.PossessionChallengeRequest>();
        rig.Plan(2 * Timings.ReleaseBackoffMs);
        rig.Plan(Timings.ReleaseWaitMs);

        rig.Prove(earlier);

        Assert.Equal(ReleasePhase.Collecting, rig.Release.Phase);
    }

    [Fact]
    public void Proofs_AfterTheWithdrawal_DoNotStartAnAttempt()
    {
        var rig = StartAttemptThatTimesOut();
        rig.Wait(2 * Timings.ReleaseBackoffMs);

        rig.Prove();

        Assert.Equal(ReleasePhase.BackingOff, rig.Release.Phase);
    }

    [Fact]
    public void IntentOfAnEarlierRun_DoesNotCancelTheCurrentOne()
    {
        var rig = new ReleaseRig(others: 2);
        rig.Drain();

        rig.Manager.WithdrawStaleIntent(Model, 0);
        rig.Plan();

        var intent = Assert.Single(
            rig.GetOutputs<CoreOutput.SaveRecordRequest>(), save => save.Record.Kind == RecordKind.ReleaseIntent);
        Assert.False(RecordBodyCodec.ReadReleaseIntent(intent.Record).Cancelled);
    }

    [Fact]
    public void FullProof_IsRequestedOnce_AndOnlyFromHoldersThatCount()
    {
        var rig = new ReleaseRig(others: 2, copies: 1);
        rig.View = rig.View.WithNode(3, node => node with { Draining = true });
        rig.Drain();

        rig.Plan(Timings.ReleaseWaitMs);
        rig.Plan(Timings.ProofValidityMs);
        rig.Plan(Timings.PlanMs);

        Assert.Equal(rig.Now.UnixMs, rig.Manager.GetTicketMs(Model, 0));
        Assert.Equal(SwarmFixture.Id(2), Assert.Single(rig.GetOutputs<CoreOutput.StartFullProofRequest>()).Copy.Holder);
    }

    private static ReleaseRig StartAttemptThatTimesOut()
    {
        var rig = new ReleaseRig(others: 2);
        rig.Drain();
        rig.Plan(Timings.ReleaseWaitMs);
        rig.Plan(Timings.ProofValidityMs);
        return rig;
    }
}
