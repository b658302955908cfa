using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>Scheduling of the next planning pass.</summary>
public sealed class ReplicationPlanExpiryTests
{
    [Theory]
    [InlineData(ReplicationPlanAction.Wait, RepairUrgency.LastCopy, 7_000, 7_000)]
    [InlineData(ReplicationPlanAction.Wait, RepairUrgency.FewCopies, 30_000, 30_000)]
    [InlineData(ReplicationPlanAction.Wait, RepairUrgency.LastCopy, 1_500, 5_000)]
    [InlineData(ReplicationPlanAction.Wait, RepairUrgency.LastCopy, 90_000, 60_000)]
    [InlineData(ReplicationPlanAction.Wait, RepairUrgency.BelowTarget, 7_000, 60_000)]
    [InlineData(ReplicationPlanAction.Blocked, RepairUrgency.LastCopy, 0, 60_000)]
    public void NextPass_IsScheduledForUrgentSteps(
        ReplicationPlanAction action, RepairUrgency urgency, long dueInMs, long expectedMs)
    {
        var step = new ReplicationPlanStep(action, Hash256.Compute("model"u8), 0, urgency, 1, 1, dueInMs, "");

        var view = new SwarmFixture().WithCopies(3, timings: TimingProfile.Real).SeenBy(9);

        var next = ReplicationPlanExpiry.GetNextPassMs(view, new ReplicationPlan(1, [step]), SwarmFixture.Now);

        Assert.Equal(SwarmFixture.NowMs + expectedMs, next);
    }

    [Theory]
    [InlineData(20_000, 20_001)]
    [InlineData(1_000, 5_000)]
    [InlineData(70_000, 60_000)]
    [InlineData(-1_000, 60_000)]
    public void NextPass_IsScheduledForWhenAnOfflineNodeStopsBeingRecent(long leftMs, long expectedMs)
    {
        var view = new SwarmFixture().WithCopies(3, timings: TimingProfile.Real)
            .Node(1, absentMs: TimingProfile.Real.RecentMs - leftMs)
            .SeenBy(9);

        var next = ReplicationPlanExpiry.GetNextPassMs(view, new ReplicationPlan(1, []), SwarmFixture.Now);

        Assert.Equal(SwarmFixture.NowMs + expectedMs, next);
    }
}
