using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

/// <summary>Rates one commit of a model: 0 is its first, 1 an attached one, and 2 the attached main.</summary>
public sealed class NamedCommitHealthTests
{
    [Theory]
    [InlineData("12 12", 1, ModelLossRisk.Safe)]
    [InlineData("12 2", 1, ModelLossRisk.Critical)]
    [InlineData("12 ?", 1, ModelLossRisk.Critical)]
    [InlineData("2 2 12", 1, ModelLossRisk.Critical)]
    [InlineData("2 2", 1, ModelLossRisk.Lost)]
    [InlineData("1 1", 1, ModelLossRisk.Safe)]
    [InlineData("1 1", 2, ModelLossRisk.Lost)]
    [InlineData("- -", 0, ModelLossRisk.Safe)]
    public void Risk_IsThatOfTheNamedCommit(string reports, int commit, ModelLossRisk risk)
    {
        var health = Rate(TwoHolders().SeenBy(3).WithCommits(reports), commit);

        Assert.Equal((risk, ModelLossRisk.Safe), (health.Risk, health.WeightsRisk));
        Assert.All(health.Commits, one => Assert.Equal(health.NamedCommit, one.Commit));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Commit_IsNeverSaferThanItsWeights(int commit) =>
        Assert.Equal(ModelLossRisk.Critical, Rate(OneHolder().SeenBy(3).WithCommits("12"), commit).Risk);

    [Fact]
    public void SeveralCommits_GetTheWorstRating() =>
        Assert.Equal(ModelLossRisk.Critical, Rate(TwoHolders().SeenBy(3).WithCommits("12 2"), 2, 1, 0).Risk);

    [Fact]
    public void CommitThatTheCatalogueLacks_IsNotSafe()
    {
        var view = TwoHolders().SeenBy(3).WithCommits("12 12");
        var unlisted = new ModelCommit(view.Models[0].Entry, CommitFixture.Commit(3, addedMs: 0));

        var health = ModelHealthReport.Enumerate(PeerReachability.FromView(view, SwarmFixture.Now), [unlisted]);

        Assert.Equal(ModelLossRisk.Lost, Assert.Single(health).Risk);
    }

    private static SwarmFixture OneHolder() => new SwarmFixture().WithCopies(2, timings: TimingProfile.Real)
        .With(SwarmFixture.Model(0, 1)).Nodes(1, 3).Holds(1, 0);

    private static SwarmFixture TwoHolders() => OneHolder().Holds(2, 0);

    private static ModelHealth Rate(SwarmView view, params int[] commits)
    {
        var all = view.Models[0].Entry.ListCommits().ToList();
        var reach = PeerReachability.FromView(view, SwarmFixture.Now);
        return Assert.Single(ModelHealthReport.Enumerate(reach, [.. commits.Select(number => all[number])]));
    }
}
