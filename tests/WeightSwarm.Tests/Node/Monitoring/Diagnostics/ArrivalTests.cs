using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Web.Publishing;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

/// <summary>A model of four slices that was published before nodes 1 and 2 had fetched it.</summary>
public sealed class ArrivalTests
{
    private const long Minute = 60_000, Hour = 60 * Minute;

    private static CatalogueEntry Entry => Model(0, slices: 4, sliceBytes: 1 << 30) with
    {
        Bytes = 4 * Gigabyte,
        Origin = "https://hub.example/org/model-0/resolve/abc/",
        IsArriving = true,
    };

    internal static SwarmFixture Create(CatalogueEntry? entry = null) =>
        new SwarmFixture().WithCopies(2, timings: TimingProfile.Real).With(entry ?? Entry).Nodes(1, 2);

    [Fact]
    public void Mark_SurvivesEncoding() =>
        Assert.True(CatalogueEntryCodec.Map(CatalogueEntryCodec.Map(Entry)).IsArriving);

    [Fact]
    public void Mark_MattersOnlyWhileASliceHasNoHolder()
    {
        Assert.Equal(ModelLossRisk.Arriving, Rate(Create().SeenBy(1)));
        Assert.Equal(ModelLossRisk.Arriving, Rate(Create().Holds(1, 0, 1).Holds(2, 2).SeenBy(1)));
        Assert.Equal(ModelLossRisk.Critical, Rate(Create().Holds(1, 0, 1).Holds(2, 2, 3).SeenBy(1)));
        Assert.Equal(ModelLossRisk.Lost, Rate(Create(Entry with { IsArriving = false }).Holds(1, 0).SeenBy(1)));
        Assert.Equal(ModelLossRisk.Lost, Rate(Create(Entry with { Origin = "" }).Holds(1, 0).SeenBy(1)));
    }

    [Fact]
    public void Mark_IsRemovedOnceEverySliceCounts()
    {
        Assert.Empty(CatalogueRecordRenewer.ListArrived(Create().Holds(1, 0, 1).Holds(2, 2).SeenBy(1), Now));
        Assert.Single(CatalogueRecordRenewer.ListArrived(Create().Holds(1, 0, 1).Holds(2, 2, 3).SeenBy(1), Now));
    }

    [Theory]
    [InlineData(OriginStatus.Moved, ModelLossRisk.Arriving)]
    [InlineData(OriginStatus.Replaced, ModelLossRisk.Arriving)]
    [InlineData(OriginStatus.Gated, ModelLossRisk.Lost)]
    [InlineData(OriginStatus.Gone, ModelLossRisk.Lost)]
    public void Origin_DecidesWhetherTheRestIsExpected(OriginStatus status, ModelLossRisk risk) =>
        Assert.Equal(risk, Rate(WithOrigin(status)));

    [Fact]
    public void VanishedOrigin_IsAProblemThatSaysWhatIsMissing() => Assert.EndsWith(
        "because it is gone from hub.example, and 3 GB in 3 of 4 parts had not arrived",
        Assert.Single(
            ModelDiagnostics.CheckModels(PeerReachability.FromView(WithOrigin(OriginStatus.Gone), Now)),
            problem => problem.Kind.Name == "model-at-risk").Text,
        StringComparison.Ordinal);

    [Fact]
    public void Site_ListsTheModelOnlyOnceItHasArrived_AndWithoutTheMark()
    {
        List<ListedModel> List(SwarmFixture swarm) => SiteListing.Create(
            PeerReachability.FromView(swarm.SeenBy(1), Now), new(new HashSet<string>()), isCaughtUp: true);

        Assert.Empty(List(Create().Holds(1, 0)));
        Assert.False(Assert.Single(List(Create().Holds(1, 0, 1, 2, 3))).Entry.IsArriving);
    }

    [Fact]
    public void IdleArrival_IsAProblemAfterHalfAnHour()
    {
        Assert.Null(Watch(Create().Holds(1, 0), 29 * Minute));
        var problem = Watch(Create().Holds(1, 0), 31 * Minute)!;

        Assert.Equal(
            "org/model-0 has stopped arriving: 3 GB in 3 of 4 parts is missing, and no node is fetching it from " +
            "hub.example",
            problem.Text);
        Assert.Equal("model-at-risk", problem.Kind.Name);
        Assert.Equal($"weightswarm why {$"{Entry.ModelId}"[..12]}", problem.Command);
        Assert.Empty(problem.Deferred);
    }

    [Fact]
    public void OnlyAnAdvancingFetch_PreventsAStall()
    {
        Assert.Null(Watch(Create().Node(2, free: 0).Claims(2, 1, progress: 5), Hour));
        Assert.NotNull(Watch(Create().Claims(2, 1, progress: 0), Hour));
        Assert.NotNull(Watch(Create().Claims(2, 1, progress: 5, quietMs: 10 * Minute), Hour));
    }

    [Fact]
    public void NodeWithSpace_IsAwaitedForANight()
    {
        SwarmFixture Away() => Create().Node(1, free: 0).Holds(1, 0).Node(2, absentMs: 2 * Hour);

        Assert.Null(Watch(Away().UsuallyAway(8 * Hour, 2), Hour));
        Assert.Equal(["org/model-0"], Watch(Away(), Hour)!.Deferred);
    }

    [Fact]
    public void LackOfSpace_IsNamedWithItsSize()
    {
        var problem = Watch(Create().Nodes(1, 2, free: 0).Holds(1, 0), Hour)!;

        Assert.Matches(@"because .* full\. The network lacks 3\.\d+ GB of space$", problem.Text);
        Assert.Contains("donate more space", problem.Remedy, StringComparison.Ordinal);
    }

    private static ModelLossRisk Rate(SwarmView view) => ModelHealthReport.FromView(view, Now).Models[0].Risk;

    private static SwarmView WithOrigin(OriginStatus status)
    {
        var view = Create().Holds(1, 0).SeenBy(1);
        var verdict = OriginAvailabilityVerdict.FromReports(
            Entry.ModelId, [new(Id(1), new(status, "", Now.UnixMs, Now.UnixMs))], TimingProfile.Real);
        return view with { Models = [view.Models[0] with { Origin = verdict }] };
    }

    /// <summary>Returns the problem now, given an earlier check that found the same slices missing.</summary>
    private static Diagnostic? Watch(SwarmFixture swarm, long sinceMs)
    {
        var (view, diagnostics) = (swarm.SeenBy(1), new ArrivalDiagnostics());
        diagnostics.Check(PeerReachability.FromView(view, new(NowMs - sinceMs, Now.UnixMs - sinceMs)), only: null);
        return diagnostics.Check(PeerReachability.FromView(view, Now), only: null);
    }
}
