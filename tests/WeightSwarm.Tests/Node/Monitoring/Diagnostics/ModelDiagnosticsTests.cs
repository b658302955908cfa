using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

public sealed class ModelDiagnosticsTests
{
    private static IEnumerable<Diagnostic> Check(
        SwarmView view, AcceptedCopies? accepted = null, bool hasShrunk = false) => ModelDiagnostics.CheckModels(
        PeerReachability.FromView(view, SwarmFixture.Now), accepted: accepted, hasShrunk: hasShrunk);

    [Fact]
    public void FirstCopy_IsANextStep_ButALostPartOrALastCopyIsNot()
    {
        var swarm = new SwarmFixture().With(SwarmFixture.Model(0, slices: 2)).Nodes(1, 1);
        var lost = Assert.Single(Check(swarm.SeenBy(1)));
        Assert.Equal((Severity.Danger, false), (lost.Kind.Severity, lost.IsNextStep));
        var first = Assert.Single(Check(swarm.Holds(1, 0, 1).SeenBy(1)));
        Assert.Equal((Severity.Note, true), (first.Kind.Severity, first.IsNextStep));
        Assert.Equal("weightswarm invite", first.Command);
        Assert.Equal(Severity.Danger, Assert.Single(Check(swarm.SeenBy(1), hasShrunk: true)).Kind.Severity);
    }

    [Fact]
    public void LostModel_LeadsToWithdrawal_FirstOnlyIfTheOwnerRemovedIt()
    {
        var model = SwarmFixture.Model(0, slices: 1);
        var view = new SwarmFixture().With(model).Nodes(1, 2).SeenBy(1);
        var reach = PeerReachability.FromView(view, SwarmFixture.Now);
        var withdraw = $"weightswarm withdraw {model.ModelId.ToString()[..12]}";

        var accident = Assert.Single(ModelDiagnostics.CheckModels(reach, isFounder: true));
        var removed = Assert.Single(
            ModelDiagnostics.CheckModels(reach, isFounder: true, unshared: new[] { model.ModelId }.ToHashSet()));

        Assert.StartsWith("weightswarm add", accident.Command, StringComparison.Ordinal);
        Assert.Contains($"`{withdraw}`", accident.Remedy, StringComparison.Ordinal);
        Assert.Equal(withdraw, removed.Command);
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(OriginStatus.There, false)]
    [InlineData(OriginStatus.Moved, false)]
    [InlineData(OriginStatus.Gone, true)]
    public void LostModel_LeadsToWithdrawal_OnlyIfItsOriginCannotSupplyIt(OriginStatus? origin, bool isAdvised)
    {
        var model = SwarmFixture.Model(0, slices: 1) with { Origin = "https://hub.example/org/m/resolve/main/" };
        var view = new SwarmFixture().With(model).Nodes(1, 2, free: 0).SeenBy(1);
        var reach = PeerReachability.FromView(origin is { } state ? WithOrigin(view, state) : view, SwarmFixture.Now);

        foreach (var unshared in new HashSet<Hash256>[] { [], [model.ModelId] })
        {
            var remedy = ModelDiagnostics.CheckModels(reach, isFounder: true, unshared: unshared).First().Remedy;

            Assert.Equal(isAdvised, remedy.Contains("withdraw", StringComparison.Ordinal));
            if (!isAdvised) Assert.Matches("^As long as hub.example has it.*donate more space", remedy);
        }
    }

    [Fact]
    public void OfflineHolders_AreAProblemAtOnce_ButItsAlertIsDeferred()
    {
        var view = new SwarmFixture().With(SwarmFixture.Model(0, slices: 1)).Nodes(1, 2).Node(3, absentMs: 2_000)
            .Node(4, absentMs: 2_000).Holds(1, 0).Holds(3, 0).Holds(4, 0).SeenBy(1);
        var problem = Assert.Single(Check(view));
        Assert.StartsWith("org/model-0 has 1 of its 3 copies online", problem.Text, StringComparison.Ordinal);
        Assert.Equal(["org/model-0"], problem.Deferred);
    }

    [Fact]
    public void FewCopies_CoversOnlyAsManySingleCopiesAsThereWere()
    {
        var view = new SwarmFixture().With(SwarmFixture.Model(0, slices: 1)).Node(1).Node(2, free: 0).Holds(1, 0)
            .SeenBy(1);
        Assert.Empty(Check(view, new AcceptedCopies(Nodes: 2, SingleCopyModels: 1)));
        Assert.Single(Check(view, new AcceptedCopies(Nodes: 2, SingleCopyModels: 0)));
        Assert.Single(Check(view, new AcceptedCopies(Nodes: 2, SingleCopyModels: 1, IsLapsed: true)));
    }

    [Theory]
    [InlineData(OriginStatus.Gone, true)]
    [InlineData(OriginStatus.Gated, true)]
    [InlineData(OriginStatus.Moved, false)]
    public void FewCopies_DoesNotCoverTheLastCopyOfAVanishedModel(OriginStatus origin, bool isProblem)
    {
        var swarm = new SwarmFixture().With(SwarmFixture.Model(0, slices: 1)).With(SwarmFixture.Model(1, slices: 1))
            .Node(1).Node(2, free: 0).Holds(1, 0).Holding(1, [0], [], model: 1);

        var found = Check(WithOrigin(swarm.SeenBy(1), origin), new AcceptedCopies(Nodes: 2, SingleCopyModels: 2))
            .ToList();

        Assert.All(found, one => Assert.DoesNotMatch("extra copies|acknowledge", one.Remedy));
        Assert.Equal(
            isProblem ? [("a vanished model has only one copy", "org/model-0", "weightswarm invite")] : [],
            found.Where(one => one.Kind.Severity == Severity.Danger)
                .Select(one => (one.Kind.Brief, Assert.Single(one.Items), one.Command)));
    }

    [Fact]
    public void VanishedModel_OnALoneNode_IsAProblem_UntilTheOwnerAcceptsASingleCopy()
    {
        var view = WithOrigin(
            new SwarmFixture().With(SwarmFixture.Model(0, slices: 1)).Node(1).Holds(1, 0).SeenBy(1), OriginStatus.Gone);

        var problem = Assert.Single(Check(view), one => one.Kind.Severity == Severity.Danger);

        Assert.StartsWith("org/model-0 is gone from its origin and is down to its last copy", problem.Text);
        Assert.Contains("acknowledge single-copy", problem.Remedy, StringComparison.Ordinal);
        Assert.DoesNotContain(Check(view, new AcceptedCopies(Nodes: null)), one => one.Kind.Severity != Severity.Note);
    }

    private static SwarmView WithOrigin(SwarmView view, OriginStatus state)
    {
        var model = view.Models[0];
        var origin = OriginAvailabilityVerdict.FromReports(
            model.Entry.ModelId, [new(view.Self, new OriginCheckResult(state, "", 1, 1))], view.Policy.Timings);
        return view with { Models = view.Models.SetItem(0, model with { Origin = origin }) };
    }

    [Fact]
    public void LastCopy_IsReported_UntilSecondCopyExists()
    {
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, slices: 1)).Nodes(1, 3).Holds(1, 0);
        var diagnostic = Assert.Single(Check(swarm.SeenBy(1)));
        Assert.Equal(("model-at-risk", "weightswarm why org/model-0"), (diagnostic.Kind.Name, diagnostic.Command));
        Assert.Empty(Check(swarm.Holds(2, 0).SeenBy(1)));
    }

    [Fact]
    public void AcceptedSingleCopy_IsNotReported_ButALostPartIs()
    {
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, slices: 2)).Nodes(1, 1);
        var lost = Assert.Single(
            Check(swarm.Holds(1, 0).SeenBy(1), new AcceptedCopies(Nodes: null)));
        Assert.Contains("is lost", lost.Text, StringComparison.Ordinal);
        Assert.Empty(
            Check(swarm.Holds(1, 0, 1).SeenBy(1), new AcceptedCopies(Nodes: null)));
    }

    [Fact]
    public void LastCopy_OfNewlyAddedModel_IsNotReported()
    {
        var view = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, slices: 1)).Nodes(1, 3).Holds(1, 0)
            .SeenBy(1);
        view = view with { Models = [view.Models[0] with { AddedMs = SwarmFixture.Now.UnixMs - 100 }] };
        Assert.Empty(Check(view));
    }

    [Fact]
    public void MissingFiles_AreReportedToOwner_UntilCompleteModelIsAdded()
    {
        var complete = SwarmFixture.Model(0, slices: 1, copies: 1) with { Model = "org/model" };
        var incomplete = SwarmFixture.Model(1, slices: 1, copies: 1) with
        {
            Model = "org/model",
            WeightMetadata = new ModelWeightMetadata { ShardsPresent = 1, ShardsExpected = 2 },
        };
        var view = new SwarmFixture().With(incomplete).Nodes(1, 3).Holds(1, 0).SeenBy(1);
        Assert.Empty(Check(view));

        var own = view.Models[0] with { Holders = [view.Models[0].Holders[0] with { InPlace = true }] };
        var diagnostic = Assert.Single(Check(view with { Models = [own] }));
        Assert.Equal(("model-incomplete", "weightswarm show org/model"), (diagnostic.Kind.Name, diagnostic.Command));

        var both = view with { Models = [own, own with { Entry = complete }] };
        Assert.Empty(Check(both));
    }
}
