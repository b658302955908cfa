using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

/// <summary>The last of three models has the same files as the other two.</summary>
public sealed class SharedFileHolderTests
{
    private static readonly long _bytes = Model(0, 1).Bytes;

    [Fact]
    public void Collect_FilesThatCannotBeLinkedOrAreLeaving_AreNotShared()
    {
        var view = CreateSwarm().Holds(2, 0).SeenBy(1);

        Assert.Equal(_bytes, SumBytes(view));
        Assert.Equal(0, SumBytes(view.WithHolding(2, holding => holding with { InPlace = true })));
        Assert.Equal(0, SumBytes(view.WithHolding(2, holding => holding with { Releasing = holding.Verified })));
        Assert.Equal(0, SumBytes(view.WithHolding(2, holding => holding with { Unavailable = holding.Verified })));
        Assert.Equal(0, SumBytes(view.WithNode(2, node => node with { BreaksClaims = true })));
    }

    [Fact]
    public void Collect_FetchThatHasStalled_IsNotExpectedToArrive()
    {
        var ttlMs = TimingProfile.Drill.FewCopies.ClaimTtlMs;

        Assert.Equal(_bytes, SumBytes(CreateSwarm().Claims(2, 0, quietMs: ttlMs).SeenBy(1)));
        Assert.Equal(0, SumBytes(CreateSwarm().Claims(2, 0, quietMs: ttlMs + 1).SeenBy(1)));
    }

    [Fact]
    public void Collect_SameFilesInTwoModels_CountOnce() =>
        Assert.Equal(_bytes, SumBytes(CreateSwarm().Holds(2, 0).Holding(2, [0], [], model: 1).SeenBy(1)));

    private static SwarmFixture CreateSwarm()
    {
        var (first, second) = (Model(0, 1), Model(1, 1));
        var shared = new SharedFiles(
            first.ModelId, [new(first.ModelId, 0, 0, _bytes), new(second.ModelId, 0, 0, _bytes)]);
        return new SwarmFixture().With(first).With(second).With(Model(2, 1) with { SharedFiles = shared }).Nodes(1, 2);
    }

    private static long SumBytes(SwarmView view) => SharedFileHolder
        .Collect(new PlannerNodeTable(view, Now), view.Models[^1].Entry).Values.Sum(holder => holder.TotalBytes);
}
