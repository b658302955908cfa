using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using static WeightSwarm.Tests.Core.Replication.Planning.CommitFixture;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

public sealed class CommitHealthTests
{
    [Theory]
    [InlineData("12 12", ModelLossRisk.Safe, AlertState.None)]
    [InlineData("12 2", ModelLossRisk.Safe, AlertState.None)]
    [InlineData("2 2", ModelLossRisk.Safe, AlertState.Due)]
    [InlineData("12 1", ModelLossRisk.Critical, AlertState.Due)]
    [InlineData("12 ?", ModelLossRisk.Critical, AlertState.Due)]
    [InlineData("- ?", ModelLossRisk.Critical, AlertState.Due)]
    [InlineData("12 1 12", ModelLossRisk.Critical, AlertState.Due)]
    [InlineData("1 1 12", ModelLossRisk.Critical, AlertState.Due)]
    [InlineData("1 1", ModelLossRisk.Lost, AlertState.Due)]
    public void Risk_CoversMain_AndNeverAsksForWeights(string reports, ModelLossRisk risk, AlertState alert)
    {
        var view = TwoHolders().SeenBy(3).WithCommits(reports);

        Assert.Equal((risk, ModelLossRisk.Safe, alert), (Rate(view).Risk, Rate(view).WeightsRisk, GetAlert(view)));
        Assert.Equal(0, SwarmFixture.CountReplicas(view, 0).Need);
        Assert.Empty(CreateAlerts(view).FindModelsAtRisk());
    }

    [Theory]
    [InlineData("12 12", true)]
    [InlineData("12 2", true)]
    [InlineData("12 1", false)]
    [InlineData("12 ?", false)]
    public void SurvivingALocation_NeedsTwoCopiesOfMain(string reports, bool survives) =>
        Assert.Equal(survives, Rate(TwoHolders().SeenBy(3).WithCommits(reports)).SurvivesLocationLoss());

    [Fact]
    public void HoldersOfSomeSlices_CountOncePerLocation()
    {
        var view = new SwarmFixture().WithCopies(2, FailureDomainRule.Subnet).With(SwarmFixture.Model(0, 2))
            .Node(1, subnet: "a").Node(2, subnet: "a").Node(3, subnet: "b")
            .Holds(1, 0).Holds(2, 1).Holds(3, 0, 1).SeenBy(1);

        Assert.Equal(ModelLossRisk.Safe, Rate(view.WithCommits("1 12 12")).Risk);
        Assert.Equal(ModelLossRisk.Critical, Rate(view.WithCommits("12 12 1")).Risk);
    }

    [Theory]
    [InlineData(71, ModelLossRisk.Critical)]
    [InlineData(73, ModelLossRisk.Lost)]
    public void OnlyCopyOnAnOfflineNode_IsLostAfterTheGracePeriod(int hours, ModelLossRisk risk) =>
        Assert.Equal(risk, Rate(TwoHolders().Node(3, hours * HourMs).SeenBy(1).WithCommits("1 1 12")).Risk);

    [Fact]
    public void CommitThatArrivesBeforeAnyReport_IsNeitherSafeNorLost()
    {
        var view = TwoHolders().SeenBy(1).WithCommits("- -", ageMs: 1_000);

        Assert.Equal((ModelLossRisk.Critical, AlertState.None), (Rate(view).Risk, GetAlert(view)));
    }

    [Theory]
    [InlineData("12 ?", 8, 10, AlertState.None)]
    [InlineData("12 ?", 40, 60, AlertState.None)]
    [InlineData("1 12", 8, 10, AlertState.None)]
    [InlineData("12 ?", 8, 0, AlertState.None)]
    [InlineData("1 12", 8, 0, AlertState.Deferred)]
    public void EditDuringALaptopsNight_SendsNoAlert(string reports, int hours, int usualHours, AlertState alert)
    {
        var view = TwoHolders().Node(2, hours * HourMs).UsuallyAway(usualHours * HourMs, 2).SeenBy(1)
            .WithCommits(reports, hours * HourMs);

        Assert.Equal((ModelLossRisk.Critical, alert), (Rate(view).Risk, GetAlert(view)));
        if (reports == "1 12")
            Assert.Equal(alert, CreateAlerts(view).CheckMissingCommit(view.Models[0].Commits.Groups[0]));
    }

    [Fact]
    public void PausedHolder_IsShown_ButNotNotifiedWithinANight() =>
        Assert.Equal(AlertState.Deferred, GetAlert(TwoHolders().SeenBy(1).WithCommits("12 1", 8 * HourMs)));

    [Theory]
    [InlineData("1 1", true)]
    [InlineData("? ?", true)]
    [InlineData("12 1", false)]
    public void NodeWithoutWeights_ReportsOnlyWhatNoHolderConfirms(string reports, bool isNeeded) =>
        Assert.Equal(isNeeded, HasNeededSpare(TwoHolders().SeenBy(3).WithCommits(reports)));

    [Theory]
    [InlineData("1 1 12 12", true)]
    [InlineData("1 1 12 12 12", false)]
    public void NodeWithoutWeights_ReportsOnlyIfFewerThanThreeOthersDo(string reports, bool isNeeded) =>
        Assert.Equal(isNeeded, HasNeededSpare(TwoHolders().Nodes(4, 6).SeenBy(6).WithCommits(reports)));

    [Fact]
    public void NodeWithoutWeights_ReportsWhatOnlyALongOfflineHolderConfirms() =>
        Assert.True(HasNeededSpare(TwoHolders().Node(1, 73 * HourMs).SeenBy(3).WithCommits("12 1")));

    [Fact]
    public void ConfirmingHolder_ThatIsLeavingOrLacksItsVolume_DoesNotMakeACommitSafe()
    {
        Assert.Equal(ModelLossRisk.Safe, GetRisk(TwoHolders().Holds(3, 0)));
        Assert.Equal(ModelLossRisk.Critical, GetRisk(TwoHolders().Holding(3, [0], releasing: [0])));
        Assert.Equal(ModelLossRisk.Critical, GetRisk(TwoHolders().HoldsAway(3, awayMs: 1, 0)));

        static ModelLossRisk GetRisk(SwarmFixture swarm) => Rate(swarm.SeenBy(1).WithCommits("12 1 12")).Risk;
    }

    [Fact]
    public void ConfirmingHolder_WithoutAnySlice_IsNoCopy()
    {
        var view = TwoHolders().HoldsAway(3, awayMs: 1, slices: []).SeenBy(1).WithCommits("12 1 12");

        Assert.Equal(1, Assert.Single(Rate(view).Commits).Counted);
    }

    [Fact]
    public void SafeCommit_DoesNotHideWeightsAtRisk()
    {
        var view = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 2)).Nodes(1, 3)
            .Holds(1, 0, 1).Holds(2, 0).Holds(3, 0).SeenBy(1).WithCommits("12 12 1");
        var main = view.Models[0].Entry.ListCommits().Last();
        var named = Assert.Single(
            ModelHealthReport.Enumerate(PeerReachability.FromView(view, SwarmFixture.Now), [main]));

        Assert.Equal(ModelLossRisk.Safe, Assert.Single(named.Commits).Risk);
        Assert.Equal((ModelLossRisk.Critical, ModelLossRisk.Critical), (Rate(view).Risk, named.Risk));
    }

    [Theory]
    [InlineData("1 1 12", 1_000)]
    [InlineData("1 1 1", -100 * HourMs)]
    public void RecentOrFutureDate_DoesNotHideALostCommit(string reports, long ageMs) => Assert.Equal(
        ModelLossRisk.Lost, Rate(TwoHolders().Node(3, 73 * HourMs).SeenBy(1).WithCommits(reports, ageMs)).Risk);

    private static bool HasNeededSpare(SwarmView view) =>
        view.HasNeededSpare(view.Models[0], new HashSet<Hash256> { Hash(2) }, SwarmFixture.Now);

    private static SwarmFixture TwoHolders() => new SwarmFixture().WithCopies(2, timings: TimingProfile.Real)
        .With(SwarmFixture.Model(0, 1)).Nodes(1, 3).Holds(1, 0).Holds(2, 0);

    private static ModelHealth Rate(SwarmView view) => ModelHealthReport.FromView(view, SwarmFixture.Now).Models[0];

    private static AlertEvaluator CreateAlerts(SwarmView view) =>
        new(PeerReachability.FromView(view, SwarmFixture.Now));

    private static AlertState GetAlert(SwarmView view) =>
        CreateAlerts(view).FindCommitsAtRisk().Select(commit => commit.State).DefaultIfEmpty().Max();
}
