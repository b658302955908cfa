using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Core.Replication.Holdings.ReleaseRig;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed class ReleaseSelectorTests
{
    [Theory]
    [InlineData(true, 29, ReleasePhase.Waiting)]
    [InlineData(true, 30, ReleasePhase.Announced)]
    [InlineData(false, 89, ReleasePhase.Waiting)]
    [InlineData(false, 90, ReleasePhase.Announced)]
    public void Trim_AfterTheEntryChanged_WaitsLongerForACurator(bool isFounder, int days, ReleasePhase phase)
    {
        var rig = new ReleaseRig(others: 4);
        var changedMs = rig.Now.UnixMs + Timings.SurplusMs - days * TestRecords.Day;
        rig.View = rig.View.WithModel(model => model with { IsFounderEntry = isFounder, ChangedMs = changedMs });

        rig.AwaitTrims();

        Assert.Equal(phase, rig.Release.Phase);
    }

    [Fact]
    public void Drain_OfASurplusCopy_DoesNotBecomeATrim()
    {
        var rig = new ReleaseRig(others: 4);
        rig.Conditions = rig.Conditions with { MonitorsUnreachable = true };
        rig.Manager.SetDemands([CreateDemand()]);

        rig.AwaitTrims();

        Assert.Equal(ReleaseReason.Drain, rig.Release.Reason);
    }

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("rules", false)]
    [InlineData("outage", false)]
    [InlineData("drain", false)]
    public void MakeRoom_StartsOnlyWithoutAnObstacle(string obstacle, bool starts)
    {
        var rig = new ReleaseRig(others: 3);
        var rare = new ModelView(
            SwarmFixture.Model(1, 1), [new(SwarmFixture.Id(2), SliceSet.All(1), SliceSet.Empty, false)], []);
        var policy = rig.View.Policy with { RebalancesWhenFull = obstacle != "rules" };
        rig.View = rig.View with { Models = rig.View.Models.Add(rare), Policy = policy };
        if (obstacle == "outage") rig.Conditions = rig.Conditions with { BlockedReason = "many nodes are offline" };
        if (obstacle == "drain") rig.Manager.SetDemands([CreateDemand(slices: 0)]);
        rig.Replication.RunPlanner(rig.View, quiet: false, rig.Now);

        rig.Plan();
        rig.Plan(Timings.ReleaseWaitMs + Timings.ReleaseStepMs);

        Assert.Equal(starts ? 1 : 0, rig.GetOutputs<CoreOutput.PossessionChallengeRequest>().Count);
    }
}
