using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Durability;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Node.State.Durability;

public sealed class ModelDurabilityEstimatorTests
{
    private const double Lifetime = 180;

    // So many spare nodes that the network practically never runs out of them.
    private const int Plenty = 50;

    private static double ComputeLoss(SwarmFixture swarm, int target = 3)
    {
        var view = swarm.WithCopies(target, timings: TimingProfile.Real).SeenBy(1);
        return new ModelDurabilityEstimator(view, SwarmFixture.Now, Lifetime).Compute(view.Models[0]);
    }

    private static double ComputeChainLoss(int copies, bool repaired) => new ReplicaLossMarkovChain(
        Lifetime, k => repaired ? ReplicaRepairTimes.GetMeanDays(3, k) : double.PositiveInfinity, Math.Max(3, copies))
        .ComputeLossWithin(copies, 365);

    private static SwarmFixture CreateSwarm(int copies, int slices, int others)
    {
        var swarm = new SwarmFixture().With(SwarmFixture.Model(0, slices)).Nodes(1, copies + others);
        for (var node = 1; node <= copies; node++) swarm.Holds(node, [.. Enumerable.Range(0, slices)]);
        return swarm;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void OneGroup_MatchesChain(int copies) =>
        Assert.Equal(ComputeChainLoss(copies, repaired: true), ComputeLoss(CreateSwarm(copies, 1, Plenty)), 1e-12);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void NodesBehindNat_AreSpares_OnlyThroughARelay(bool relays) => Assert.Equal(
        ComputeLoss(CreateSwarm(3, 1, relays ? 1 : 0)),
        ComputeLoss(CreateSwarm(3, 1, 1).BehindNat(usesRelays: true, 1, 2, 3, 4).Server(9, relays)));

    [Fact]
    public void WholeCopies_AreOneGroupWhateverTheNumberOfSlices() =>
        Assert.Equal(ComputeChainLoss(3, true), ComputeLoss(CreateSwarm(3, 40, Plenty)), 1e-12);

    [Fact]
    public void LargeModel_IsAtRiskForAsLongAsItTakesToCopy()
    {
        var swarm = new SwarmFixture().With(SwarmFixture.Model(0, 400, 1L << 30)).Nodes(1, Plenty, free: 1L << 40);
        for (var node = 1; node <= 3; node++) swarm.Holds(node, [.. Enumerable.Range(0, 400)]);

        // One holder needs six days to upload 400 GiB.
        var expected = new ReplicaLossMarkovChain(Lifetime, k => ReplicaRepairTimes.GetMeanDays(3, k) + 6.0 / k, 3);
        Assert.Equal(expected.ComputeLossWithin(3, 365), ComputeLoss(swarm), 1e-12);
        Assert.True(ComputeLoss(swarm) > 10 * ComputeChainLoss(3, true));
    }

    [Fact]
    public void SlicesOnDifferentNodes_GiveProbabilityOfLosingAny()
    {
        var scattered = CreateSwarm(0, 4, Plenty).Holds(1, 0, 1).Holds(2, 2).Holds(3, 3);
        Assert.Equal(1 - Math.Pow(1 - ComputeChainLoss(1, true), 3), ComputeLoss(scattered), 1e-12);
    }

    [Fact]
    public void Group_UsesItsLeastReplicatedSlice() =>
        Assert.Equal(ComputeChainLoss(1, true), ComputeLoss(CreateSwarm(1, 4, Plenty).Holds(2, 0, 1, 3)), 1e-12);

    [Fact]
    public void LoneNode_HasNoRepair() =>
        Assert.Equal(ComputeChainLoss(1, repaired: false), ComputeLoss(CreateSwarm(1, 1, 0)), 1e-9);

    [Fact]
    public void NodeThatDeclines_IsNoSpare()
    {
        var declined = CreateSwarm(3, 1, 1).Declining(4, new ModelDeclineRule { Licence = "MIT" });
        Assert.Equal(ComputeLoss(CreateSwarm(3, 1, 0)), ComputeLoss(declined));
        Assert.True(ComputeLoss(CreateSwarm(3, 1, 1)) < ComputeLoss(declined));
    }

    [Fact]
    public void ThreeFriends_AreSaferWithThreeCopiesThanWithOne() =>
        Assert.True(ComputeLoss(CreateSwarm(3, 1, 0), target: 5) < ComputeLoss(CreateSwarm(1, 1, 2), target: 5));

    /// <summary>Copies random slices to random nodes. Each fetch first reserves its space.</summary>
    [Fact]
    public void AnotherReplica_NeverRaisesTheEstimate()
    {
        const long SliceBytes = 64 << 20;
        for (var seed = 1; seed <= 60; seed++)
        {
            var random = new Random(seed);
            var (nodes, slices, target) = (random.Next(1, 8), random.Next(1, 5), random.Next(1, 7));
            var room = Enumerable.Range(0, nodes + 1).Select(_ => random.Next(slices + 2)).ToArray();
            var absent = Enumerable.Range(0, nodes + 1).Select(n => n > 1 && random.Next(4) == 0).ToArray();
            int[] behindNat = [.. Enumerable.Range(1, nodes).Where(_ => random.Next(2) == 0)];
            var held = Enumerable.Range(0, nodes + 1).Select(_ => new List<int>()).ToArray();
            (int Node, int Slice)[] steps =
                [.. Enumerable.Range(0, nodes * slices).Select(at => (1 + at / slices, at % slices))];
            random.Shuffle(steps);
            var before = 1.0;
            foreach (var (node, slice) in steps)
            {
                room[node] = Math.Max(0, room[node] - 1);
                AssertNoWorse(Build().Claims(node, slice));
                held[node].Add(slice);
                AssertNoWorse(Build());
            }

            SwarmFixture Build()
            {
                var swarm = new SwarmFixture().With(SwarmFixture.Model(0, slices));
                for (var node = 1; node <= nodes; node++)
                    swarm.Node(node, absent[node] ? 3_600_000 : 0, room[node] * SliceBytes)
                        .Holds(node, [.. held[node]]);
                return swarm.BehindNat(usesRelays: false, behindNat);
            }

            void AssertNoWorse(SwarmFixture swarm)
            {
                var after = ComputeLoss(swarm, target);
                Assert.True(after <= before * (1 + 1e-9), $"seed {seed}: the estimate rose from {before} to {after}");
                before = after;
            }
        }
    }

    [Fact]
    public void LostModel_HasProbabilityOne() => Assert.Equal(1, ComputeLoss(CreateSwarm(0, 9, 2)));
}
