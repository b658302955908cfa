using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed class LastCommitTests
{
    [Theory]
    [InlineData("12 12 12 - -", false)]
    [InlineData("12 1 1 2 2", false)]
    [InlineData("1 1 1 1 1", false)]
    [InlineData("12 1 1 1 1", true)]
    [InlineData("12 2 2 2 2", true)]
    [InlineData("? 1 1 1 1", true)]
    [InlineData("12 ? ? ? ?", true)]
    public void EveryWayOut_RespectsTheLastCopyOfEachCommit(string reports, bool isLast)
    {
        var view = FiveHolders().SeenBy(1).WithCommits(reports);
        var (model, own) = (view.Models[0], SliceSet.All(1));
        var held = new Dictionary<Hash256, SliceSet> { [model.Entry.ModelId] = own };
        var facts = new ErasureFacts { IsProvedElsewhere = true, GuardsCommit = view.GuardsCommit(model, 0) };

        foreach (var step in Enum.GetValues<ReleaseReason>().Select(reason => Start(view, reason)))
        {
            Assert.Equal(isLast ? ReleaseAction.None : ReleaseAction.Announce, step.Action);
            Assert.Equal(isLast, step.Attempt.StatusText.Contains("the commit 0", StringComparison.Ordinal));
        }
        Assert.Equal(!isLast, ErasureRule.Permits(ErasureReason.CopiesElsewhere, facts));
        Assert.Equal(isLast, ErasureRule.FindLastCopies(view, model, Now).Contains(0));
        Assert.Equal(isLast, ValuedCopy.Rate(view, model, own, isPinned: false, Now)[0].MayBeLast);
        Assert.Equal(isLast, view.FindLastCopies(held).Any());
        Assert.Equal(isLast, FindObstacles(view).Count > 0);
    }

    [Theory]
    [InlineData(ReleaseReason.Drain, true)]
    [InlineData(ReleaseReason.Trim, false)]
    [InlineData(ReleaseReason.MakeRoom, false)]
    public void OnlyTheOwner_TakesACommitBelowItsTarget(ReleaseReason reason, bool announces) => Assert.Equal(
        announces, Start(FiveHolders().SeenBy(1).WithCommits("12 12 1 1 1"), reason).Action == ReleaseAction.Announce);

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Release_DoesNotRelyOnACommitHolderWithAnEarlierTicket(long ticketMs, bool completes)
    {
        var view = FiveHolders().SeenBy(1).WithCommits("12 12 1 1 1");
        var later = Now.Plus(view.Policy.Timings.ReleaseWaitMs);
        var attempt = Advance(view, Start(view, ReleaseReason.Drain).Attempt, later).Attempt;

        foreach (var node in attempt.Challenged)
            attempt = ReleaseProcedure.RecordProof(
                attempt, node, StorageChallengeOutcome.Proven, node == Id(2) ? ticketMs : 0);

        Assert.Equal(completes, Advance(view, attempt, later).Action == ReleaseAction.Complete);
    }

    [Fact]
    public void Drain_ThatAFutureHolderWillEnd_IsNotCalledBlocked()
    {
        var view = new SwarmFixture().WithCopies(1).With(Model(0, 1)).Nodes(1, 2).Holds(1, 0).SeenBy(1);

        Assert.Empty(FindObstacles(view.WithCommits("12")));
    }

    [Fact]
    public void NodeWithoutWeights_IsWarnedBeforeLeaving()
    {
        var view = FiveHolders().Node(6).SeenBy(6).WithCommits("1 1 1 1 1 12");

        var last = Assert.Single(view.FindLastCopies(new Dictionary<Hash256, SliceSet>()));

        Assert.Equal(CommitFixture.Hash(2), last.Attachment!.ManifestHash);
    }

    [Fact]
    public void GuardsCommit_OtherHolderIsDraining_IsTrue()
    {
        var view = FiveHolders().Node(2, draining: true).SeenBy(1).WithCommits("12 12 1 1 1");

        Assert.True(view.GuardsCommit(view.Models[0], 0));
    }

    [Fact]
    public void GuardsCommit_OtherHolderKeepsOnlyAnotherSlice_IsTrue()
    {
        var view = new SwarmFixture().With(Model(0, 2)).Nodes(1, 2).Holds(1, 0, 1).Holds(2, 1).SeenBy(1)
            .WithCommits("12 12");

        Assert.Equal((true, false), (view.GuardsCommit(view.Models[0], 0), view.GuardsCommit(view.Models[0], 1)));
    }

    private static SwarmFixture FiveHolders() => new SwarmFixture().WithCopies(2).With(Model(0, 1)).Nodes(1, 5)
        .Holds(1, 0).Holds(2, 0).Holds(3, 0).Holds(4, 0).Holds(5, 0);

    private static ReleaseStep Start(SwarmView view, ReleaseReason reason) =>
        Advance(view, new() { Model = view.Models[0].Entry.ModelId, Slice = 0, Reason = reason, DueMs = 0 }, Now);

    private static ReleaseStep Advance(SwarmView view, ReleaseAttempt attempt, Instant now) =>
        new ReleaseProcedure(view.Self, view.Policy.Timings, new SplitMix64(7))
            .Advance(attempt, new PeerReplicaFinder(view, view.Self, now).Read(attempt.Model, 0)!, now);

    private static IReadOnlyList<ModelBlockingDrain> FindObstacles(SwarmView view) =>
        ModelBlockingDrain.Find(view, [.. ModelBlockingDrain.ListDonated(view)], [], Now);
}
