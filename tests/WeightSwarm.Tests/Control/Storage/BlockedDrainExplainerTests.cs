using WeightSwarm.Control.Storage;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Control.Storage;

/// <summary>Node 1 hands over six slices of 64 MiB.</summary>
public sealed class BlockedDrainExplainerTests
{
    private const long Slice = 64 << 20;

    private static SwarmFixture CreateSwarm(int copies) => new SwarmFixture()
        .WithCopies(copies, FailureDomainRule.Subnet).With(SwarmFixture.Model(0, slices: 6)).Node(1)
        .Holds(1, 0, 1, 2, 3, 4, 5);

    private static string Explain(SwarmView view) =>
        string.Join('\n', new BlockedDrainExplainer(view, SwarmFixture.Now).ExplainDrain(drain: null));

    private static IEnumerable<uint> ListScarce(SwarmView view) => new BlockedDrainExplainer(view, SwarmFixture.Now)
        .ListScarce([.. ModelBlockingDrain.ListDonated(view)]).Select(model => model.Copies);

    [Fact]
    public void Drain_OffersOneWayToFinish_WhichKeepsTheTargets()
    {
        var advice = Explain(CreateSwarm(3).Node(2).SeenBy(1));

        Assert.Equal(
            ["weightswarm invite", "weightswarm drain --deadline 1h"],
            advice.Split('`').Where((_, index) => index % 2 == 1));
        Assert.EndsWith("first let the other nodes finish copying", advice, StringComparison.Ordinal);
    }

    [Fact]
    public void NetworkOfTwo_CanFinishAtOnce_IfTheFriendHasEverything()
    {
        var advice = Explain(CreateSwarm(5).Node(2).Holds(2, 0, 1, 2, 3, 4, 5).SeenBy(1));

        Assert.EndsWith("drain --deadline 1s`. That can leave some data with 1 copy", advice, StringComparison.Ordinal);
    }

    [Fact]
    public void Invite_IsNotSuggested_WhileAMemberCouldHelp() => Assert.DoesNotContain(
        "weightswarm invite", Explain(CreateSwarm(1).Node(2, free: 0).SeenBy(1)), StringComparison.Ordinal);

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 0)]
    public void Probation_OffersTheFounderToApproveTheNewHomes(bool isFounder, int offered)
    {
        var view = CreateSwarm(2).OnProbation(2).OnProbation(3).SeenBy(1);

        var advice = new BlockedDrainExplainer(view, SwarmFixture.Now, new AdviceContext(isFounder))
            .Explain([.. ModelBlockingDrain.ListDonated(view)], []);

        var approvals = Assert.Single(advice).Remedies.Choices
            .Where(choice => choice.Action?.Kind == RemedyActionKind.Approve);
        Assert.Equal(offered, approvals.Sum(choice => choice.Action!.Subjects.Count));
    }

    [Fact]
    public void TwoOtherHomes_AreEnough_BeforeTheyHaveCopiedAnything()
    {
        Assert.Empty(Explain(CreateSwarm(5).Nodes(2, 3).SeenBy(1)));
        var oneHome = Explain(CreateSwarm(5).Node(2, subnet: "a").Node(3, subnet: "a").SeenBy(1));
        Assert.Contains("only one other location can keep a copy", oneHome, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Owner_IsAsked_OnlyIfExactlyOneCopyWouldRemain(int others, bool isAsked) =>
        Assert.Equal(isAsked ? [1] : [], ListScarce(CreateSwarm(5).Nodes(2, 1 + others).SeenBy(1)));

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void Consent_EndsTheAdvice_UnlessItIsTheLastCopy(int others, bool canFinish)
    {
        var view = CreateSwarm(5).Nodes(2, 1 + others).SeenBy(1);
        var explainer = new BlockedDrainExplainer(view, SwarmFixture.Now)
        {
            MayLeaveOneCopy = [view.Models[0].Entry.ModelId],
        };

        Assert.Equal(canFinish, explainer.ExplainDrain(drain: null).Count == 0);
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(4, true)]
    public void Space_IsAddedUpOverAllSlices(int freeSlices, bool canFinish) =>
        Assert.Equal(canFinish, Explain(CreateSwarm(2).Nodes(2, 4, free: freeSlices * Slice).SeenBy(1)).Length == 0);

    [Fact]
    public void Probation_IsReportedWithItsEnd_UnlessTrustedNodesSuffice()
    {
        var swarm = CreateSwarm(2).OnProbation(2).OnProbation(3);

        var advice = Explain(swarm.SeenBy(1));

        Assert.Contains("until 2027-01-15 08:03 UTC", advice, StringComparison.Ordinal);
        Assert.Contains("`weightswarm drain --deadline 1h`", advice, StringComparison.Ordinal);
        Assert.DoesNotContain("can keep a copy", advice, StringComparison.Ordinal);
        Assert.Empty(Explain(swarm.Nodes(4, 5).SeenBy(1)));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(120_000, true)]
    public void OfflineNode_IsAHome_IfItIsAwayAsUsual(long usualMs, bool canFinish)
    {
        var view = CreateSwarm(1).Node(2, absentMs: 60_000).SeenBy(1);
        var sleeper = view.Nodes[SwarmFixture.Id(2)] with { UsualAbsenceMs = usualMs };

        Assert.Equal(canFinish, Explain(view with { Nodes = view.Nodes.SetItem(sleeper.Id, sleeper) }).Length == 0);
    }

    [Theory]
    [InlineData("present", "`weightswarm donate 1000B '/my disk' --deadline 1h`")]
    [InlineData("returning", "`weightswarm donate 0 '/my disk' --deadline 1h`")]
    public void Shrink_SuggestsADeadlineForItsFolder(string state, string command)
    {
        var view = CreateSwarm(1).SeenBy(1);
        ReleaseStatus release = new(
            view.Models[0].Entry.ModelId, 0, ReleaseReason.Shrink, ReleasePhase.Waiting, 0, 0, 1, "");
        DonationInfo[] donations =
        [
            new() { Path = "/my disk", State = state, QuotaBytes = 1000, UsedBytes = 2000 },
            new() { Path = "/other", State = "present", QuotaBytes = 1000, UsedBytes = 1000 },
        ];

        var advice = new BlockedDrainExplainer(view, SwarmFixture.Now).ExplainReleases([release], donations);

        Assert.EndsWith("keep donating, run `weightswarm donate 2MB '/my disk'`", advice[^2], StringComparison.Ordinal);
        Assert.Contains($"run {command}. That can delete the only", advice[^1], StringComparison.Ordinal);
    }
}
