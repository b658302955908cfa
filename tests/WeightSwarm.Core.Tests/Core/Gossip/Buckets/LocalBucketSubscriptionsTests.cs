using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Gossip.Buckets;

public sealed class LocalBucketSubscriptionsTests
{
    private static readonly TimingProfile _timings = TimingProfile.Real;
    private readonly LocalBucketSubscriptions _subscriptions =
        new(TestRecords.Alice.Id, new BucketRules(20, 16, 10), 0);

    private static Instant At(long minutes) => new(minutes * 60_000, 1_800_000_000_000 + minutes * 60_000);

    private int GetOtherBucket(int number) => (_subscriptions.AssignedBucket + number) % 1024;

    [Fact]
    public void Sharding_HasHysteresis()
    {
        Assert.False(_subscriptions.ShouldShard(20, 0));
        Assert.True(_subscriptions.ShouldShard(21, 0));
        _subscriptions.Shard([], _timings, At(100));
        Assert.False(_subscriptions.ShouldShard(21, 0));
        Assert.False(_subscriptions.ShouldUnshard(16));
        Assert.True(_subscriptions.ShouldUnshard(15));
        _subscriptions.Unshard(At(200));
        Assert.False(_subscriptions.ShouldUnshard(15));
        Assert.False(_subscriptions.ShouldShard(20, 20));
        Assert.True(_subscriptions.ShouldShard(21, 0));
    }

    [Theory]
    [InlineData(16, 9, true)]
    [InlineData(16, 8, false)]
    [InlineData(15, 15, false)]
    public void ShouldShard_Newcomer_FollowsMajority(int members, int sharded, bool expected) =>
        Assert.Equal(expected, _subscriptions.ShouldShard(members, sharded));

    [Fact]
    public void Shard_LongAfterStartup_WatchesKeptBucketsImmediately()
    {
        _subscriptions.Shard([GetOtherBucket(1)], _timings, At(100));
        Assert.Equal(new[] { _subscriptions.AssignedBucket, GetOtherBucket(1) }.Order(), _subscriptions.Own);
        Assert.True(_subscriptions.Has(GetOtherBucket(1)) && _subscriptions.IsWatched(GetOtherBucket(1))
            && _subscriptions.IsWatched(_subscriptions.AssignedBucket));
        Assert.False(_subscriptions.Has(GetOtherBucket(2)) || _subscriptions.IsWatched(GetOtherBucket(2)));
    }

    [Fact]
    public void Shard_SoonAfterStartup_WatchesNothingUntilReconciledAndSettled()
    {
        _subscriptions.Shard([], _timings, At(1));
        Assert.False(_subscriptions.IsWatched(_subscriptions.AssignedBucket));
        _subscriptions.MarkReconciled(_subscriptions.AssignedBucket);
        Assert.False(_subscriptions.UpdateWatched(_timings, At(10)));
        Assert.True(_subscriptions.UpdateWatched(_timings, At(11)));
        Assert.True(_subscriptions.IsWatched(_subscriptions.AssignedBucket));
    }

    [Fact]
    public void UnreconciledBucket_IsWatchedAfterAnHour()
    {
        _subscriptions.Shard([], _timings, At(1));
        Assert.False(_subscriptions.UpdateWatched(_timings, At(60)));
        Assert.True(_subscriptions.UpdateWatched(_timings, At(61)));
    }

    [Fact]
    public void Renew_DropsUnneededBucketAfterAnHour_ButNeverAssignedOne()
    {
        _subscriptions.Shard([GetOtherBucket(1)], _timings, At(100));
        Assert.False(_subscriptions.Renew([], _timings, At(159)));
        Assert.False(_subscriptions.Renew([GetOtherBucket(1)], _timings, At(159)));
        Assert.False(_subscriptions.Renew([], _timings, At(218)));
        Assert.True(_subscriptions.Renew([], _timings, At(219)));
        Assert.Equal([_subscriptions.AssignedBucket], _subscriptions.Own);
    }

    [Fact]
    public void Renew_MoreThan64Buckets_KeepsFirst_AndReplacesIdleOnes()
    {
        _subscriptions.Shard(Enumerable.Range(1, 80).Select(GetOtherBucket), _timings, At(100));
        Assert.Equal(64, _subscriptions.Own.Count);
        Assert.True(_subscriptions.Has(GetOtherBucket(63)));
        Assert.False(_subscriptions.Has(GetOtherBucket(64)));
        Assert.True(
            _subscriptions.Renew(Enumerable.Range(2, 62).Append(200).Select(GetOtherBucket), _timings, At(101)));
        Assert.Equal(64, _subscriptions.Own.Count);
        Assert.True(_subscriptions.Has(GetOtherBucket(200)) && !_subscriptions.Has(GetOtherBucket(1)));
    }

    [Fact]
    public void Unshard_SubscribesToAllImmediately_AndWatchesNewBucketsOnceSettled()
    {
        _subscriptions.Shard([GetOtherBucket(1)], _timings, At(100));
        _subscriptions.Unshard(At(200));
        Assert.True(_subscriptions.Has(GetOtherBucket(5)) && _subscriptions.IsWatched(GetOtherBucket(1))
            && _subscriptions.IsActive);
        Assert.False(_subscriptions.IsWatched(GetOtherBucket(5)));
        Assert.False(_subscriptions.UpdateWatched(_timings, At(209)));
        Assert.True(_subscriptions.UpdateWatched(_timings, At(210)));
        Assert.True(_subscriptions.IsWatched(GetOtherBucket(5)) && !_subscriptions.IsActive);
    }
}
