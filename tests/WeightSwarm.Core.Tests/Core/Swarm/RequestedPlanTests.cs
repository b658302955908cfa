using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Swarm;

public sealed class RequestedPlanTests
{
    [Fact]
    public void ModelAddedJustAfterAPass_IsInTheRequestedPlan_EvenDuringStartup()
    {
        var (rig, model) = (new CoreRig(drill: false), TestRecords.EntryValue("org/model").ModelId);
        rig.Publish(ReplicationPolicy.Default);
        rig.Handle(new CoreInput.StartupLoadCompleted());
        rig.Ticks(100);
        rig.Handle(new CoreInput.HeldSlicesReported(model, SliceSet.All(4), InPlace: false));
        rig.Handle(new CoreInput.RecordPublishRequested(TestRecords.Entry(TestRecords.Founder, "org/model")));
        rig.Ticks(100);
        Assert.Empty(rig.Core.Snapshot.Plan.Steps);

        rig.Handle(new CoreInput.PlanRequested());

        var plan = rig.Core.Snapshot.Plan;
        Assert.Contains(plan.Steps, step => step.Model == model);
        rig.Handle(new CoreInput.PinsChanged([model]));
        rig.Handle(new CoreInput.PlanRequested());
        Assert.Same(plan, rig.Core.Snapshot.Plan);
    }
}
