using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;

namespace WeightSwarm.Tests.Core.Swarm;

public sealed class ReleaseConditionsTests
{
    [Theory]
    [InlineData("nothing", false, false)]
    [InlineData("recovery", true, false)]
    [InlineData("outage", true, false)]
    [InlineData("overload", true, false)]
    [InlineData("clone", true, false)]
    [InlineData("clock", true, true)]
    public void Conditions_AnyDoubtAboutTheView_BlocksDeletions(string doubt, bool isBlocked, bool isClockSuspect)
    {
        var parts = new SwarmComponents(
            new SwarmCoreDependencies(Network, Alice, Alice, new SimDisk(1L << 40), 1, new byte[32]), Now);
        var now = Now.Plus(TimingProfile.Real.StartupQuietMs);
        parts.Health.HasRecovered = doubt != "recovery";
        parts.Replication.IsMassOutage = doubt == "outage";
        if (doubt == "overload") parts.Replication.Health = LocalNodeHealthScore.DegradedScore;
        if (doubt == "clone") parts.Clones.OnUnknownOwnRecord(NodeRecord(Alice, 1, now.UnixMs), now);
        if (doubt == "clock") parts.Clocks.OnPeerClock(Bob.Id, now.UnixMs + Day, now);

        var conditions = new PlanningScheduler(parts).GetReleaseConditions(now);

        Assert.Equal((isBlocked, isClockSuspect), (conditions.BlockedReason is not null, conditions.ClockSuspect));
    }
}
