using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

public sealed class ModelHealthReportTests
{
    [Theory]
    [InlineData(0, 1, ModelLossRisk.Lost)]
    [InlineData(1, 1, ModelLossRisk.Safe)]
    [InlineData(1, 2, ModelLossRisk.Critical)]
    [InlineData(2, 2, ModelLossRisk.Safe)]
    [InlineData(2, 3, ModelLossRisk.Thin)]
    [InlineData(2, 4, ModelLossRisk.Endangered)]
    [InlineData(2, 5, ModelLossRisk.Endangered)]
    [InlineData(3, 5, ModelLossRisk.Thin)]
    [InlineData(5, 5, ModelLossRisk.Safe)]
    [InlineData(9, 5, ModelLossRisk.Safe)]
    [InlineData(0, 5, ModelLossRisk.Lost)]
    public void GetRisk_MatchesTheExamples(int copies, int target, ModelLossRisk risk)
    {
        var swarm = new SwarmFixture().WithCopies(target).With(SwarmFixture.Model(0, slices: 1)).Nodes(1, 9);
        for (var node = 1; node <= copies; node++) swarm.Holds(node, 0);

        var view = swarm.SeenBy(1);
        var tally = new SliceReplicaCounter(view, SwarmFixture.Now).CountSlice(view.Models[0], 0).Tally;
        Assert.Equal((risk, risk), (ModelHealthReport.GetRisk(tally), Rate(swarm).Risk));
    }

    [Theory]
    [InlineData("org/*", ModelLossRisk.Unreachable)]
    [InlineData("other/*", ModelLossRisk.Safe)]
    public void Model_ThatTheOnlyRelayDeclines_IsNotSafe(string declined, ModelLossRisk risk)
    {
        var view = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 1)).Nodes(1, 3)
            .BehindNat(usesRelays: true, 1, 2, 3).Server(4, relays: true)
            .Declining(4, new ModelDeclineRule { Name = declined }).Holds(2, 0).Holds(3, 0).SeenBy(1);
        var connectivity = new NodeConnectivity(view, [], [SwarmFixture.Id(2), SwarmFixture.Id(3), SwarmFixture.Id(4)])
        {
            RelayedPeers = [SwarmFixture.Id(2), SwarmFixture.Id(3)],
        };

        Assert.Equal(
            risk, ModelHealthReport.Compute(new PeerReachability(view, connectivity, SwarmFixture.Now)).Models[0].Risk);
    }

    [Fact]
    public void FromView_UsesTheWorstSlice()
    {
        var view = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, 3)).With(SwarmFixture.Model(1, 1))
            .Nodes(1, 4)
            .Holds(1, 0, 1, 2).Holds(2, 0, 2).Holds(3, 0).Node(3, absentMs: 5_000).Claims(4, 1).Claims(4, 2)
            .SeenBy(1);
        var report = ModelHealthReport.FromView(view, SwarmFixture.Now);
        var first = report.Models[0];
        Assert.Equal((1, 0, 1, 1, ModelLossRisk.Critical),
            (first.Counted, first.Fetching, first.Online, first.WorstSlice, first.Risk));
        Assert.Equal(ModelLossRisk.Lost, report.Models[1].Risk);
        Assert.Equal((1, 1, 0),
            (report.Count(ModelLossRisk.Critical), report.Count(ModelLossRisk.Lost), report.Count(ModelLossRisk.Safe)));
    }

    [Fact]
    public void FromView_ClaimsOnEverySlice_ReportsTheMinimum()
    {
        var view = new SwarmFixture().WithCopies(4).With(SwarmFixture.Model(0, 2)).Nodes(1, 4).Holds(1, 0, 1)
            .Claims(2, 0).Claims(3, 0).Claims(2, 1).SeenBy(1);
        Assert.Equal(1, ModelHealthReport.FromView(view, SwarmFixture.Now).Models[0].Fetching);
    }

    [Fact]
    public void WholeCopies_ExcludePartialAndUncountedOnes()
    {
        var view = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, slices: 2)).Nodes(1, 3)
            .Node(4, absentMs: 1_000_000).Holds(1, 0, 1).Holds(2, 0).Holds(3, 1).Holds(4, 0, 1).SeenBy(1);

        var health = Assert.Single(ModelHealthReport.FromView(view, SwarmFixture.Now).Models);

        Assert.Equal((2, 1), (health.Counted, health.Whole));
    }

    [Fact]
    public void WholeCopy_IsNotDisplacedByAPartialCopyInItsFailureDomain()
    {
        var view = new SwarmFixture().WithCopies(3, FailureDomainRule.Subnet).With(SwarmFixture.Model(0, slices: 2))
            .Node(1, site: "home").Node(2, site: "home").Node(3, site: "home")
            .Holds(1, 0).Holds(2, 0, 1).Holds(3, 0, 1).SeenBy(1);

        Assert.Equal(1, ModelHealthReport.FromView(view, SwarmFixture.Now).Models[0].Whole);
    }

    [Fact]
    public void WholeCopies_NeverExceedTheCountedOnes()
    {
        var health = Rate(TwoSlices().WithCopies(2, FailureDomainRule.Subnet)
            .Node(1, site: "home", op: "acme").Node(2, site: "home").Node(3, op: "acme")
            .Holds(1, 0).Holds(2, 0, 1).Holds(3, 0, 1));
        Assert.Equal((1, 1), (health.Counted, health.Whole));
    }

    [Fact]
    public void FromView_TargetIsMetOnlyWithALeavingCopy_IsNotSafe()
    {
        var health = Rate(
            TwoSlices().WithCopies(3).Node(3, draining: true).Holds(1, 0, 1).Holds(2, 0, 1).Holds(3, 0, 1));
        Assert.Equal((ModelLossRisk.Thin, 2, 2), (health.Risk, health.SlicesBelowTarget, health.Expected));
    }

    [Fact]
    public void FromView_SafeLastSlice_DoesNotHideAnEarlierOne()
    {
        Assert.Equal(ModelLossRisk.Lost, Rate(TwoSlices().Holds(1, 1).Holds(2, 1)).Risk);
        Assert.Equal(
            ModelLossRisk.Critical,
            Rate(TwoSlices().Node(2, absentMs: 12_000).Holds(1, 0, 1).Holds(2, 0).Holds(3, 1)).Risk);
    }

    [Fact]
    public void Compute_SecondCopyOfAnEarlierSliceHasNoPath_IsUnreachable()
    {
        var view = TwoSlices().BehindNat(usesRelays: false, 1, 2).Holds(1, 0, 1).Holds(2, 0).Holds(3, 1).SeenBy(1);
        var reach = new PeerReachability(view, new NodeConnectivity(view, [], [SwarmFixture.Id(3)]), SwarmFixture.Now);
        Assert.Equal(ModelLossRisk.Unreachable, ModelHealthReport.Compute(reach).Models[0].Risk);
    }

    [Fact]
    public void FromView_ModelWithoutSlices_IsLost() =>
        Assert.Equal(ModelLossRisk.Lost, Rate(new SwarmFixture().With(SwarmFixture.Model(0, slices: 0)).Node(1)).Risk);

    private static SwarmFixture TwoSlices() =>
        new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, slices: 2)).Nodes(1, 3);

    private static ModelHealth Rate(SwarmFixture swarm) =>
        ModelHealthReport.FromView(swarm.SeenBy(1), SwarmFixture.Now).Models[0];
}
