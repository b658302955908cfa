using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

public sealed class IntakeSpacePlanningTests
{
    private const long Slice = 64 << 20;

    [Theory]
    [InlineData(true, Slice + 1, true)]
    [InlineData(true, Slice, false)]
    [InlineData(false, Slice + 1, false)]
    public void Plan_SpaceKeptForIntake_IsUsedOnlyForASliceWithOneReplica(bool hasTwo, long kept, bool isBlocked)
    {
        var swarm = new SwarmFixture().WithCopies(3, FailureDomainRule.Node).With(SwarmFixture.Model(0, 1))
            .Node(1).Node(9).Holds(9, 0);
        if (hasTwo) swarm = swarm.Node(8).Holds(8, 0);
        var own = SwarmFixture.CreateSituation() with { FreeBytes = 2 * Slice, IntakeBytes = kept };

        var step = Assert.Single(new ReplicationPlanner().Plan(swarm.SeenBy(1), own, SwarmFixture.Now).Steps);

        Assert.Equal(isBlocked, step.Action == ReplicationPlanAction.Blocked);
    }
}
