using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Tests.Core.Replication.Planning.Allocation;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

/// <summary>Node 1 makes its donation smaller. Node 0 has every model too.</summary>
public sealed class ShrinkChoiceTests
{
    [Theory]
    [InlineData(2, "3x2")]
    [InlineData(4, "3x2 2x2")]
    [InlineData(8, "3x2 2x4 1x2")]
    [InlineData(11, "3x2 2x4 1x4 4x1")]
    [InlineData(13, "3x2 2x4 1x4 4x2 0x1")]
    public void Shrink_TakesFragments_ThenTheMostCopies_AndSecondCopiesLast(int slices, string expected)
    {
        var swarm = new FullSwarm(0, 0, 0).Model(4, 1).Model(4, 1, 2).Model(4, 1, 2, 3)
            .Model(4, 2).Part(1, 0, 2).Model(4).Part(1, 0, 2);

        Assert.Equal(expected, Describe(swarm.View, CopySelector.SelectForHandover, slices));
        Assert.Equal(expected, Describe(swarm.View, CopySelector.SelectForErasure, slices));
    }

    [Fact]
    public void Shrink_AmongEquals_TakesTheSmallestModelThatIsEnough() => Assert.Equal(
        "1x5",
        Describe(
            new FullSwarm(0, 0).Model(9, 1, 2).Model(5, 1, 2).Model(2, 1, 2).View, CopySelector.SelectForHandover, 5));

    [Fact]
    public void Shrink_CountsAHolderThatIsAsleep()
    {
        var swarm = new FullSwarm(0, 0, 0).Model(4, 1, 2).Model(4, 1, 2, 3)
            .Node(3, node => node with { AbsentSinceMs = SwarmFixture.NowMs - 3_600_000, UsualAbsenceMs = 7_200_000 });

        Assert.Equal("1x4", Describe(swarm.View, CopySelector.SelectForHandover, 4));
    }

    [Fact]
    public void Shrink_NeverCutsIntoASecondCopy_WhileAThirdCouldGo()
    {
        for (var seed = 1UL; seed <= 200; seed++)
        {
            var (random, swarm) = (new SplitMix64(seed), new FullSwarm(0, 0, 0));
            for (var model = 0; model < 5; model++)
            {
                swarm.Model(6).Part(1, 0, 1 + (int)random.NextBelow(6));
                for (var node = 2; node <= 3; node++) swarm.Part(node, 0, (int)random.NextBelow(7));
            }
            var all = Rate(swarm.View);
            var slices = 1 + (int)random.NextBelow(all.Count);

            var chosen = CopySelector.SelectForHandover(all, slices * FullSwarm.Slice);

            bool IsThird(ValuedCopy copy) =>
                swarm.View.Find(copy.Model)!.Holders.Count(holder => holder.Verified.Contains(copy.Slice)) >= 3;
            Assert.True(
                chosen.Count == slices && chosen.Count(IsThird) == Math.Min(slices, all.Count(IsThird)),
                $"seed {seed}");
        }
    }

    private static List<ValuedCopy> Rate(SwarmView view) =>
    [
        .. from model in view.Models
           let own = model.Holders.Single(holder => holder.Node == view.Self).Verified
           from copy in ValuedCopy.Rate(view, model, own, isPinned: false, SwarmFixture.Now)
           where own.Contains(copy.Slice)
           select copy,
    ];

    /// <summary>Describes the choice in order, such as "3x2" for two slices of model 3.</summary>
    private static string Describe(
        SwarmView view, Func<IReadOnlyList<ValuedCopy>, long, List<ValuedCopy>> select, int slices) => string.Join(
        ' ',
        select(Rate(view), slices * FullSwarm.Slice).CountBy(copy => view.Models.IndexOf(view.Find(copy.Model)!))
            .Select(model => $"{model.Key}x{model.Value}"));
}
