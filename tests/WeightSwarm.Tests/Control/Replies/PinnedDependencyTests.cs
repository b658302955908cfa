using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Control.Replies;

public sealed class PinnedDependencyTests
{
    [Theory]
    [InlineData("12 12", "safe", "safe")]
    [InlineData("12 2", "critical", "safe")]
    [InlineData("2 2", "lost", "safe")]
    [InlineData("1 1", "safe", "critical")]
    public void State_IsThatOfThePinnedCommit(string reports, string pinned, string unpinned)
    {
        var view = new SwarmFixture().WithCopies(2, timings: TimingProfile.Real).With(SwarmFixture.Model(0, 1))
            .Nodes(1, 3).Holds(1, 0).Holds(2, 0).SeenBy(3).WithCommits(reports);
        var mapper = new ModelDependencyMapper(PeerReachability.FromView(view, SwarmFixture.Now), [], []);
        var commit = view.Models[0].Entry.Attachments[0];

        Assert.Equal((pinned, unpinned), (GetState(commit.Revision), GetState("")));

        string GetState(string revision) => Assert.Single(mapper.Map(
            RelatedModels.Create([new RequiredModel(commit.Model, ["base-model"]) { Revision = revision }], []))).State;
    }
}
