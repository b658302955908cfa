using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Audits;

/// <summary>A failed audit changes only the auditor's own replica count.</summary>
public sealed class FailedAuditTests
{
    private static readonly SwarmFixture _swarm = new SwarmFixture().WithCopies(3).Nodes(1, 6)
        .With(SwarmFixture.Model(0, 2))
        .Holds(1, 0, 1).Holds(2, 0, 1).Holds(3, 0, 1);

    [Fact]
    public void Count_WithAFailedCopy_NeedsAReplacement()
    {
        var view = _swarm.SeenBy(1).WithFailedAudits((2, 1));
        Assert.Equal((3, 0), GetDurableAndNeed(view, 0));
        Assert.Equal((2, 1), GetDurableAndNeed(view, 1));

        static (int, int) GetDurableAndNeed(SwarmView view, int slice)
        {
            var count = SwarmFixture.CountReplicas(view, slice);
            return (count.Durable, count.Need);
        }
    }

    [Fact]
    public void Explain_FailedCopy_GivesTheReason()
    {
        var view = _swarm.SeenBy(1).WithFailedAudits((2, 1));
        var copies = SwarmFixture.ExplainReplicas(view, 1).Copies;
        var verdict = copies.Single(c => c.Node == SwarmFixture.Id(2));
        Assert.Equal((false, "not counted: failed an audit 90 s ago"), (verdict.Counted, verdict.Reason));
    }

    [Fact]
    public void Plan_AllOtherCopiesFailed_HasNoSourceForTheSlice()
    {
        var view = _swarm.SeenBy(4).WithFailedAudits((1, 1), (2, 1), (3, 1));
        var plan = new ReplicationPlanner().Plan(view, SwarmFixture.CreateSituation(), SwarmFixture.Now);
        Assert.Contains("no source", plan.Steps.Single(s => s.Slice == 1).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void HealthReport_ExcludesAFailedCopy()
    {
        var health = ModelHealthReport.FromView(_swarm.SeenBy(1).WithFailedAudits((2, 1)), SwarmFixture.Now).Models[0];
        Assert.Equal((2, 1, 1), (health.Counted, health.WorstSlice, health.SlicesBelowTarget));
    }
}
