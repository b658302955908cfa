using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Durability;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Node.State.Durability;

public sealed class ModelDurabilityEstimatorTests
{
    private const double Lifetime = 180;

    private static double ComputeLoss(SwarmFixture swarm)
    {
        var view = swarm.WithCopies(3, timings: TimingProfile.Real).SeenBy(1);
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
        Assert.Equal(ComputeChainLoss(copies, repaired: true), ComputeLoss(CreateSwarm(copies, 1, 1)), 1e-12);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void NodesBehindNat_RepairOnlyThroughARelay(bool relays) => Assert.Equal(
        ComputeChainLoss(3, repaired: relays),
        ComputeLoss(CreateSwarm(3, 1, 1).BehindNat(usesRelays: true, 1, 2, 3, 4).Server(9, relays)), 1e-12);

    [Fact]
    public void WholeCopies_AreOneGroupWhateverTheNumberOfSlices() =>
        Assert.Equal(ComputeChainLoss(3, true), ComputeLoss(CreateSwarm(3, 40, 1)), 1e-12);

    [Fact]
    public void LargeModel_IsAtRiskForAsLongAsItTakesToCopy()
    {
        var swarm = new SwarmFixture().With(SwarmFixture.Model(0, 400, 1L << 30)).Nodes(1, 4);
        for (var node = 1; node <= 3; node++) swarm.Holds(node, [.. Enumerable.Range(0, 400)]);

        // One holder needs six days to upload 400 GiB.
        var expected = new ReplicaLossMarkovChain(Lifetime, k => ReplicaRepairTimes.GetMeanDays(3, k) + 6.0 / k, 3);
        Assert.Equal(expected.ComputeLossWithin(3, 365), ComputeLoss(swarm), 1e-12);
        Assert.True(ComputeLoss(swarm) > 10 * ComputeChainLoss(3, true));
    }

    [Fact]
    public void SlicesOnDifferentNodes_GiveProbabilityOfLosingAny()
    {
        var scattered = CreateSwarm(0, 4, 4).Holds(1, 0, 3).Holds(2, 1).Holds(3, 2);
        Assert.Equal(1 - Math.Pow(1 - ComputeChainLoss(1, true), 3), ComputeLoss(scattered), 1e-12);
    }

    [Fact]
    public void Group_UsesItsLeastReplicatedSlice() =>
        Assert.Equal(ComputeChainLoss(1, true), ComputeLoss(CreateSwarm(1, 4, 2).Holds(2, 0, 1, 3)), 1e-12);

    [Fact]
    public void ModelWithoutEligibleNode_AssumesNoRepair()
    {
        Assert.Equal(ComputeChainLoss(3, repaired: false), ComputeLoss(CreateSwarm(3, 1, 0)), 1e-12);
        var declined = CreateSwarm(3, 1, 1).Declining(4, new ModelDeclineRule { Licence = "MIT" });
        Assert.Equal(ComputeChainLoss(3, repaired: false), ComputeLoss(declined), 1e-12);
    }

    [Fact]
    public void LostModel_HasProbabilityOne() => Assert.Equal(1, ComputeLoss(CreateSwarm(0, 9, 2)));
}
