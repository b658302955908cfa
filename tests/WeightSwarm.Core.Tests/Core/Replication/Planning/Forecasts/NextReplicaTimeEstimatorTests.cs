using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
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
        // Half of one of the two slices took a minute, so three minutes remain.
        var next = Estimate(TwoSlices.Claims(2, 0, progress: 50, quietMs: 60_000).SeenBy(1));
        Assert.Equal((128 * Mebibyte, 32 * Mebibyte), (next!.Bytes, next.BytesDone));
        Assert.Equal((0, 180_000L, "", true), (next.StartsInMs, next.EndsInMs, next.WaitReason, next.IsExpected));
        Assert.Null(Estimate(TwoSlices.Claims(2, 0).SeenBy(1))!.EndsInMs);
    }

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

    private static SwarmView WithNodesStarted(SwarmView view, long agoMs) => view with
    {
        Nodes = view.Nodes.SetItems(view.Nodes.Select(node => KeyValuePair.Create(
            node.Key, node.Value with { StartedMs = SwarmFixture.Now.UnixMs - agoMs }))),
    };
}
