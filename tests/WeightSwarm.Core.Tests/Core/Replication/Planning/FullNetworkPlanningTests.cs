using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Tests.Core.Replication.Planning.Allocation;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>Planning in a network with too little space or too few nodes. Uses the production timings.</summary>
public sealed class FullNetworkPlanningTests
{
    private const long GiB = 1L << 30, Hour = 3_600_000;

    private static readonly CatalogueEntry _model = SwarmFixture.Model(0, slices: 100, GiB);

    /// <summary>Node 1 is full and has the only copy.</summary>
    private static SwarmFixture CreateSwarm(int copies, long absentMs = 0) => new SwarmFixture()
        .WithCopies(copies, timings: TimingProfile.Real).With(_model)
        .Node(1, absentMs, free: 0).Holds(1, [.. Enumerable.Range(0, _model.Slices)]);

    [Theory]
    [InlineData(127, 0, 0)]
    [InlineData(127, 8, 0)]
    [InlineData(127, 48, 100)]
    [InlineData(0, 0, 100)]
    public void SpaceShortfall_CountsOnlyCertainlyMissingSpace(long freeGiB, long absentHours, long neededGiB)
    {
        var view = CreateSwarm(2).Node(2, absentHours * Hour, AdvertisedDiskSizeRounder.Quantise(freeGiB * GiB))
            .SeenBy(1);

        Assert.Equal(neededGiB * GiB, SpaceShortfallCalculator.Compute(view, SwarmFixture.Now));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Rebalancing_WaitsForANewDonor_OnlyOnceItIsCopying(int copied)
    {
        var swarm = new FullSwarm(0, 0, 10).MakingRoom().Node(3, node => node with { ProbationEndMs = long.MaxValue })
            .Model(10, 1, 2).Target(3).Model(10).Part(3, 0, copied);

        Assert.Equal(copied == 0, swarm.Plan().Room is not null);
    }

    [Theory]
    [InlineData(0, ReplicationPlanAction.Fetch)]
    [InlineData(2, ReplicationPlanAction.Cancel)]
    public void Fetch_OfAPinnedModel_EndsWhenNoHolderIsOnline(long absentHours, ReplicationPlanAction expected)
    {
        var first = SliceSet.Create([0]);
        var own = SwarmFixture.CreateSituation(fetching: first) with { Pinned = [_model.ModelId] };

        var plan = new ReplicationPlanner().Plan(
            CreateSwarm(5, absentHours * Hour).Node(2).SeenBy(2), own, SwarmFixture.Now);

        Assert.Equal(expected, plan.Steps.Single(step => step.Slice == 0).Action);
    }

    [Fact]
    public void DrainDeadline_RiskIncludesSlicesStillBeingHandedOver()
    {
        // Slice 0 has a second copy and no node to fetch a third. Node 2 is still fetching slice 1.
        var view = new SwarmFixture().WithCopies(2, timings: TimingProfile.Real).With(SwarmFixture.Model(0, slices: 2))
            .Node(1, draining: true).Node(2).Holds(1, 0, 1).Holds(2, 0).Claims(2, slice: 1).SeenBy(1);
        var slices = ModelBlockingDrain.ListDonated(view).ToList();

        Assert.Equal(1, Assert.Single(ModelBlockingDrain.Find(view, slices, [], SwarmFixture.Now)).Copies);
        Assert.Equal(0, ModelBlockingDrain.CountFewestOtherCopies(view, slices));
    }
}
