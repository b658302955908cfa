using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

public sealed class ReplicationPlanSummariserTests
{
    private static ReplicationPlanStep Step(
        int slice, string reason = "why", ReplicationPlanAction action = ReplicationPlanAction.Wait,
        RepairUrgency urgency = RepairUrgency.FewCopies, long due = 0, int model = 0) =>
        new(action, SwarmFixture.Model(model, 1).ModelId, slice, urgency, 100, 1, due, reason);

    private static IEnumerable<(int, int)> Ranges(params ReplicationPlanStep[] steps) =>
        ReplicationPlanSummariser.Collapse(new ReplicationPlan(1, [.. steps])).Select(r => (r.First, r.Last));

    [Fact]
    public void Collapse_ConsecutiveSlices_AreOneRangeWhateverTheirOrder()
    {
        var plan = new ReplicationPlan(1, [Step(3, due: 40), Step(1, due: 90), Step(2, due: 20)]);
        var range = Assert.Single(ReplicationPlanSummariser.Collapse(plan));
        Assert.Equal((1, 3, 300L, 20L), (range.First, range.Last, range.Bytes, range.DueInMs));
    }

    [Fact]
    public void Collapse_Gap_Splits() => Assert.Equal([(1, 2), (4, 4)], Ranges(Step(1), Step(2), Step(4)));

    [Fact]
    public void Collapse_AnotherReasonActionUrgencyOrModel_Splits()
    {
        Assert.Equal(2, Ranges(Step(1), Step(2, "other")).Count());
        Assert.Equal(2, Ranges(Step(1), Step(2, action: ReplicationPlanAction.Take)).Count());
        Assert.Equal(2, Ranges(Step(1), Step(2, urgency: RepairUrgency.BelowTarget)).Count());
        Assert.Equal(2, Ranges(Step(1), Step(2, model: 1)).Count());
    }

    [Fact]
    public void Collapse_SeveralRanges_KeepTheOrderOfThePlan() =>
        Assert.Equal([(7, 7), (1, 2)], Ranges(Step(7, "a"), Step(2, "b"), Step(1, "b")));

    [Fact]
    public void Collapse_NoSteps_IsEmpty() => Assert.Empty(ReplicationPlanSummariser.Collapse(ReplicationPlan.Empty));
}
