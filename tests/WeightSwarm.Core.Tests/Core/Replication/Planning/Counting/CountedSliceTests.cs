using WeightSwarm.Core.Replication.Planning.Counting;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

public sealed class CountedSliceTests
{
    private static readonly Action<CountedSlice>[] _uses =
    [
        counted => _ = counted.Tally,
        counted => _ = counted.Statuses,
        counted => _ = counted.ValidClaims,
        counted => _ = counted.ProbationLeft,
        counted => _ = counted.ProbationMax,
        counted => _ = counted.ReliesOnUnlocated,
        counted => counted.HasValidClaim(Id(2)),
        counted => _ = counted.Marks.Exclusions,
        counted => _ = counted.Marks.Locations,
        counted => _ = counted.Marks.IsHeldHere,
        counted => counted.Marks.IsHolding(0),
        counted => counted.Marks.IsExcluded(0),
        counted => counted.Marks.GetCrowding(0),
        counted => counted.Marks.FindCountedConflict(0, out _),
        counted => counted.Marks.FindOccupiedConflict(0, out _),
        counted => counted.Marks.GetOccupant(0),
        counted => counted.Marks.MarkHolding(0),
        counted => counted.Marks.MarkStalled(0),
        counted => counted.Marks.MarkCounted(0),
        counted => counted.Marks.MarkOccupied(0),
        counted => counted.Marks.TryReserve(0),
    ];

    private readonly PlannerNodeTable _nodes = CreateTable();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Use_AfterTheNextCount_Throws(int nextSlice)
    {
        var counter = CreateCounter(_nodes);
        var stale = counter.Count(0, withOwnClaim: true);

        var current = counter.Count(nextSlice, withOwnClaim: true);

        Assert.All(_uses, use => Assert.Throws<InvalidOperationException>(() => use(stale)));
        Assert.All(_uses, use => use(current));
    }

    [Fact]
    public void Use_AfterAnotherCounterOfTheSameTable_Throws()
    {
        var stale = CreateCounter(_nodes).Count(0, withOwnClaim: true);

        CreateCounter(_nodes).Count(0, withOwnClaim: true);

        Assert.All(_uses, use => Assert.Throws<InvalidOperationException>(() => use(stale)));
    }

    [Fact]
    public void Count_InAnotherTable_LeavesTheValueValid()
    {
        var counted = CreateCounter(_nodes).Count(0, withOwnClaim: true);

        CreateCounter(CreateTable()).Count(1, withOwnClaim: true);

        Assert.Equal(1, counted.Tally.Holders);
        Assert.True(counted.Marks.IsHolding(_nodes.Find(Id(2))));
    }

    private static PlannerNodeTable CreateTable() =>
        new(new SwarmFixture().With(Model(0, 2)).Nodes(1, 2).Holds(2, 0).SeenBy(1), Now);

    private static ModelReplicaCounter CreateCounter(PlannerNodeTable nodes) => new(nodes, nodes.View.Models[0]);
}
