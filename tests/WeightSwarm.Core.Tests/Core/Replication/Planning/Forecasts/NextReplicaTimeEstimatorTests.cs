using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Forecasts;

namespace WeightSwarm.Tests.Core.Replication.Planning.Forecasts;

public sealed class NextReplicaTimeEstimatorTests
{
    private const long Mebibyte = 1 << 20;

    private static SwarmFixture TwoSlices =>
        new SwarmFixture().WithCopies(2, timings: TimingProfile.Real).With(SwarmFixture.Model(0, slices: 2))
        .Nodes(1, 3).Holds(1, 0, 1);

    [Fact]
    public void CopyInProgress_EndIsExtrapolatedFromItsRate()
    {
        var next = Estimate(WithRate(TwoSlices.Claims(2, 0, progress: 50).SeenBy(1)));
        Assert.Equal((128 * Mebibyte, 32 * Mebibyte), (next!.Bytes, next.BytesDone));
        Assert.Equal((0, 96_000L, "", true), (next.StartsInMs, next.EndsInMs, next.WaitReason, next.IsExpected));
        Assert.Null(Estimate(TwoSlices.Claims(2, 0).SeenBy(1))!.EndsInMs);
    }

    [Fact]
    public void CopyBetweenTwoSlices_IsRunning_AndCountsTheFinishedOne()
    {
        var next = Estimate(WithRate(TwoSlices.Holds(2, 0).Claims(2, 0, progress: 90).SeenBy(1)))!;
        Assert.Equal((true, 64 * Mebibyte, 64_000L), (next.IsRunning, next.BytesDone, next.TargetInMs));
    }

    [Fact]
    public void StalledCopy_HasNoEnd() =>
        Assert.Null(Estimate(WithRate(TwoSlices.Claims(2, 0, progress: 50).SeenBy(1), quietMs: 600_000))!.EndsInMs);

    [Fact]
    public void Copy_WaitsForNodesThatHaveJustStarted()
    {
        var next = Estimate(WithNodesStarted(TwoSlices.SeenBy(1), agoMs: 60_000))!;
        Assert.InRange(next.StartsInMs, 4 * 60_000, 8 * 60_000);
        Assert.Contains("just started", next.WaitReason, StringComparison.Ordinal);
    }

    [Fact]
    public void OverdueCopy_IsNotExpected() =>
        Assert.False(Estimate(WithNodesStarted(TwoSlices.SeenBy(1), agoMs: 3_600_000))!.IsExpected);

    [Theory]
    [InlineData(2, 10_000, true)]
    [InlineData(2, 600_000, false)]
    [InlineData(1, 10_000, false)]
    public void OverdueCopy_IsExpectedWhileACandidateFetchesOtherModels(int fetcher, long stalledMs, bool isExpected)
    {
        var view = WithNodesStarted(
            TwoSlices.With(SwarmFixture.Model(1, slices: 1)).Holding(1, [0], [], model: 1)
                .Claims(fetcher, 0, quietMs: stalledMs).SeenBy(1), agoMs: 3_600_000);

        var next = new NextReplicaTimeEstimator(view, SwarmFixture.Now).Estimate(view.Models[1])!;

        Assert.Equal((isExpected, isExpected), (next.IsExpected, next.WaitReason.Length > 0));
    }

    [Fact]
    public void Estimate_AtTargetOrWithNoCopies_IsNull()
    {
        Assert.Null(Estimate(TwoSlices.Holds(2, 0, 1).SeenBy(1)));
        Assert.Null(
            Estimate(new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, slices: 1)).Nodes(1, 2).SeenBy(1)));
    }

    private static NextReplicaTimeEstimate? Estimate(SwarmView view) =>
        new NextReplicaTimeEstimator(view, SwarmFixture.Now).Estimate(view.Models[0]);

    /// <summary>Gives the fetching node a rate of 1 MiB/s.</summary>
    private static SwarmView WithRate(SwarmView view, long quietMs = 0)
    {
        var model = view.Models[0];
        var rate = new ProgressRate(SwarmFixture.Now.MonotonicMs - quietMs, FetchRateMeter.UnitsPerSlice, 64_000);
        return view with { Models = [model with { FetchRates = model.FetchRates.Add(model.Claims[0].Node, rate) }] };
    }

    private static SwarmView WithNodesStarted(SwarmView view, long agoMs) => view with
    {
        Nodes = view.Nodes.SetItems(view.Nodes.Select(node => KeyValuePair.Create(
            node.Key, node.Value with { StartedMs = SwarmFixture.Now.UnixMs - agoMs }))),
    };
}
