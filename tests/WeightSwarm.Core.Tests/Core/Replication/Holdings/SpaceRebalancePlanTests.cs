using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed class SpaceRebalancePlanTests
{
    private static readonly Hash256 _old = Hash256.Compute("old"u8), _new = Hash256.Compute("new"u8);

    private static SliceAwaitingSpace[] Want(params long[] bytes) =>
        [.. bytes.Select((size, slice) => new SliceAwaitingSpace(_new, slice, size, Copies: 1))];

    private static DeletableReplica[] Spare(int others, params long[] bytes) =>
        [.. bytes.Select((size, slice) => new DeletableReplica(_old, slice, size, others, Floor: 3))];

    [Theory]
    [InlineData(1, 0, 3)]
    [InlineData(5, 0, 3)]
    [InlineData(7, 0, 4)]
    [InlineData(5, 12, 6)]
    [InlineData(9, 1, 5)]
    public void Floor_IsHalfOfTheHigherTarget_AndAtLeastThree(int networkCopies, int modelCopies, int floor) =>
        Assert.Equal(floor, SpaceRebalancePlan.GetFloor(
            new ModelView(SwarmFixture.Model(1, slices: 1, copies: modelCopies), [], []),
            ReplicationPolicy.Default with { Copies = networkCopies }));

    [Theory]
    [InlineData(0, 2)]
    [InlineData(99, 2)]
    [InlineData(100, 1)]
    public void Create_ReleasesOnlyWhatTheFetchesNeed(long freeBytes, int released)
    {
        var exchange = SpaceRebalancePlan.Create(Want(150, 50), copies: 1, Spare(4, 100, 100, 100, 100), freeBytes)!;

        Assert.Equal((2, released), (exchange.Fetches.Length, exchange.Releases.Length));
    }

    [Fact]
    public void Create_FetchesOnlyWhatFitsInTheFreedSpace()
    {
        var exchange = SpaceRebalancePlan.Create(Want(100, 100, 100), copies: 1, Spare(4, 100, 100, 20), freeBytes: 0)!;

        Assert.Equal(200, exchange.Fetches.Sum(slice => slice.Bytes));
        Assert.Equal(200, exchange.Releases.Sum(slice => slice.Bytes));
    }

    [Fact]
    public void NothingIsReleased_IfNoSliceWouldFit() =>
        Assert.Null(SpaceRebalancePlan.Create(Want(100), copies: 1, Spare(4, 60, 30), freeBytes: 9));

    /// <summary>The spare slice has three replicas, which is its floor.</summary>
    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Create_GoesBelowTheFloor_OnlyForASingleCopy(int copies, bool isExchanged) => Assert.Equal(
        isExchanged, SpaceRebalancePlan.Create(Want(100), copies, Spare(2, 100), freeBytes: 0) is not null);

    [Theory]
    [InlineData(2, 3, 1, 2)]
    [InlineData(2, 3, 2, 3)]
    [InlineData(3, 3, 1, 3)]
    [InlineData(4, 5, 1, 2)]
    [InlineData(4, 5, 2, 5)]
    public void CopiesToLeave_AreTwo_OnlyIfTheFloorWouldKeepASingleCopyAlone(
        int others, int floor, int copies, int left) =>
        Assert.Equal(left, new DeletableReplica(_old, 0, 100, others, floor).GetCopiesToLeave(copies));

    [Theory]
    [InlineData(2, 2)]
    [InlineData(3, 4)]
    public void Rescue_CountsNoHolderOnProbation(int copiesToLeave, int counted) => Assert.Equal(
        counted, ReleaseProcedure.CountAvailable(new ReleaseInput
        {
            Target = 9,
            CopiesToLeave = copiesToLeave,
            Holders = [.. Enumerable.Range(0, 4).Select(n => new PeerReplica(SwarmFixture.Id(n), [], true, n < 2))],
        }));

    /// <summary>The spare slice has four replicas: this one and three others.</summary>
    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void Create_RequiresTheFetchedModelToHaveTwoFewerCopies(int copies, bool isExchanged) => Assert.Equal(
        isExchanged, SpaceRebalancePlan.Create(Want(100), copies, Spare(3, 100), freeBytes: 0) is not null);
}
