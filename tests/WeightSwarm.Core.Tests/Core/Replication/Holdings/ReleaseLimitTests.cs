using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Core.Replication.Holdings.ReleaseRig;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

/// <summary>Tests how many releases the <see cref="ReleaseManager"/> runs at a time.</summary>
public sealed class ReleaseLimitTests
{
    private const int Many = ReleaseManager.MaxPending + 2;

    [Fact]
    public void Trims_ThatAreAllDue_AreAnnouncedOnlyUpToTheirLimit()
    {
        var rig = new ReleaseRig(others: 4, Many);

        rig.AwaitTrims();

        Assert.Equal(ReleaseManager.MaxTrims, rig.Count(ReleasePhase.Announced));
    }

    [Fact]
    public void Trim_DuringALargeDrain_Waits()
    {
        var rig = new ReleaseRig(others: 4, Many);
        rig.Conditions = rig.Conditions with { MonitorsUnreachable = true };
        rig.AwaitTrims();
        rig.View = rig.View.WithModel(model => model with { ChangedMs = rig.Now.UnixMs });
        rig.Conditions = rig.Conditions with { MonitorsUnreachable = false };
        rig.Drain(Many - 1);

        rig.View = rig.View.WithModel(model => model with { ChangedMs = 0 });
        rig.Plan();

        Assert.Equal(Many - 1, rig.Count(ReleasePhase.Announced));
        Assert.Equal((ReleaseReason.Trim, ReleasePhase.Waiting), (rig.Releases[^1].Reason, rig.Releases[^1].Phase));
    }

    [Theory]
    [InlineData(0, ReleasePhase.Announced)]
    [InlineData(6, ReleasePhase.Waiting)]
    public void LargeDrain_WhoseChallengesAreOverdue_AnnouncesNoMore(int overdueMinutes, ReleasePhase phase)
    {
        var rig = new ReleaseRig(others: 2, Many);
        var complete = rig.View;
        rig.View = complete.WithHolding(2, holding => holding with { Verified = SliceSet.All(Many - 1) });
        rig.Drain(Many);

        rig.View = complete;
        rig.Plan(Timings.ReleaseWaitMs + overdueMinutes * 60_000);

        Assert.Equal(phase, rig.Releases[^1].Phase);
    }

    [Fact]
    public void LargeDrain_ToManyIdleHolders_CollectsProofsOnlyUpToTheLimit()
    {
        var rig = new ReleaseRig(others: Many, Many, copies: 1);
        foreach (var slice in Enumerable.Range(0, Many))
            rig.View = rig.View.WithHolding(2 + slice, holding => holding with { Verified = SliceSet.Create([slice]) });
        rig.Drain(Many);

        rig.Plan(Timings.ReleaseWaitMs);

        Assert.Equal(ReleaseManager.MaxPending, rig.Count(ReleasePhase.Collecting));
    }

    [Fact]
    public void LargeDrain_BlockedBetweenPlannerPasses_WithdrawsEveryIntent()
    {
        var rig = new ReleaseRig(others: 2, Many);
        rig.Drain(Many);

        rig.Manager.Update(rig.View, rig.Conditions with { BlockedReason = "overloaded" }, planned: false, rig.Now);

        Assert.Equal(Many, rig.Count(ReleasePhase.BackingOff));
    }

    [Theory]
    [InlineData(ReleaseReason.Drain, 1)]
    [InlineData(ReleaseReason.Trim, Many)]
    public void Interruption_BacksOff_UnlessAnOwnerIsWaiting(ReleaseReason reason, int slices)
    {
        var rig = new ReleaseRig(others: 4, slices);
        if (reason == ReleaseReason.Trim) rig.AwaitTrims();
        else rig.Drain(slices);

        rig.Conditions = rig.Conditions with { Neighbours = 0 };
        rig.Plan();

        var withdrawn = rig.Releases.First(release => release.Phase == ReleasePhase.BackingOff);
        if (reason == ReleaseReason.Drain) Assert.Equal(Timings.PlanMs, withdrawn.DueInMs);
        else Assert.InRange(withdrawn.DueInMs, Timings.ReleaseBackoffMs, 2 * Timings.ReleaseBackoffMs);
    }

    [Fact]
    public void FullProof_WithManyHolders_IsRequestedOnlyFromTheMaximum()
    {
        var rig = new ReleaseRig(others: 70, copies: 1);

        rig.Drain();

        Assert.Equal(ReleaseProcedure.MaxChallenged, rig.GetOutputs<CoreOutput.StartFullProofRequest>().Count);
    }
}
