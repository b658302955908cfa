using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Gossip.Buckets;

public sealed class SubscriptionsTests
{
    private static readonly Timings _timings = Timings.Real;
    private readonly Subscriptions _own = new(TestRecords.Alice.Id, new BucketRules(20, 16, 10), 0);

    private static Instant At(long minutes) => new(minutes * 60_000, 1_800_000_000_000 + minutes * 60_000);

    private int Other(int number) => (_own.AssignedBucket + number) % 1024;

    [Fact]
    public void Mode_HasAHysteresis()
    {
        Assert.False(_own.ShouldShard(20, 0));
        Assert.True(_own.ShouldShard(21, 0));
        _own.Shard([], _timings, At(100));
        Assert.False(_own.ShouldShard(21, 0));
        Assert.False(_own.ShouldUnshard(16));
        Assert.True(_own.ShouldUnshard(15));
        _own.Unshard(At(200));
        Assert.False(_own.ShouldUnshard(15));
        Assert.False(_own.ShouldShard(20, 20));
        Assert.True(_own.ShouldShard(21, 0));
    }

    [Theory]
    [InlineData(16, 9, true)]
    [InlineData(16, 8, false)]
    [InlineData(15, 15, false)]
    public void MustPart_ForANewcomer_IsWhatMostOfTheOthersDo(int members, int sharded, bool expected) =>
        Assert.Equal(expected, _own.ShouldShard(members, sharded));

    [Fact]
    public void Part_AfterAWhile_KnowsAndWatchesWhatItKeeps()
    {
        _own.Shard([Other(1)], _timings, At(100));
        Assert.Equal(new[] { _own.AssignedBucket, Other(1) }.Order(), _own.Own);
        Assert.True(_own.Has(Other(1)) && _own.IsWatched(Other(1)) && _own.IsWatched(_own.AssignedBucket));
        Assert.False(_own.Has(Other(2)) || _own.IsWatched(Other(2)));
    }

    [Fact]
    public void Part_SoonAfterTheStart_WatchesNothingUntilItWasComparedAndSettled()
    {
        _own.Shard([], _timings, At(1));
        Assert.False(_own.IsWatched(_own.AssignedBucket));
        _own.MarkReconciled(_own.AssignedBucket);
        Assert.False(_own.UpdateWatched(_timings, At(10)));
        Assert.True(_own.UpdateWatched(_timings, At(11)));
        Assert.True(_own.IsWatched(_own.AssignedBucket));
    }

    [Fact]
    public void Watch_OfABucketThatNobodyElseHas_ComesLater()
    {
        _own.Shard([], _timings, At(1));
        Assert.False(_own.UpdateWatched(_timings, At(60)));
        Assert.True(_own.UpdateWatched(_timings, At(61)));
    }

    [Fact]
    public void Renew_WithoutAReason_DropsABucketAfterAnHourAndTheDutyNever()
    {
        _own.Shard([Other(1)], _timings, At(100));
        Assert.False(_own.Renew([], _timings, At(159)));
        Assert.False(_own.Renew([Other(1)], _timings, At(159)));
        Assert.False(_own.Renew([], _timings, At(218)));
        Assert.True(_own.Renew([], _timings, At(219)));
        Assert.Equal([_own.AssignedBucket], _own.Own);
    }

    [Fact]
    public void Renew_WithMoreThan64Reasons_TakesTheFirstAndAnIdleOnesPlace()
    {
        _own.Shard(Enumerable.Range(1, 80).Select(Other), _timings, At(100));
        Assert.Equal(64, _own.Own.Count);
        Assert.True(_own.Has(Other(63)));
        Assert.False(_own.Has(Other(64)));
        Assert.True(_own.Renew(Enumerable.Range(2, 62).Append(200).Select(Other), _timings, At(101)));
        Assert.Equal(64, _own.Own.Count);
        Assert.True(_own.Has(Other(200)) && !_own.Has(Other(1)));
    }

    [Fact]
    public void Join_SubscribesToAllAtOnceAndWatchesTheNewOnesWhenTheyAreKnown()
    {
        _own.Shard([Other(1)], _timings, At(100));
        _own.Unshard(At(200));
        Assert.True(_own.Has(Other(5)) && _own.IsWatched(Other(1)) && _own.IsActive);
        Assert.False(_own.IsWatched(Other(5)));
        Assert.False(_own.UpdateWatched(_timings, At(209)));
        Assert.True(_own.UpdateWatched(_timings, At(210)));
        Assert.True(_own.IsWatched(Other(5)) && !_own.IsActive);
    }
}
