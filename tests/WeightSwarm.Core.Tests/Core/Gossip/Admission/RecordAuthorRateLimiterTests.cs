using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Gossip.Admission;

public sealed class RecordAuthorRateLimiterTests
{
    private static readonly GossipRateLimits _limits = GossipRateLimits.Create(TimingProfile.Real);

    /// <summary>After 90 seconds, only the flooding author's bucket is still in use, with one token.</summary>
    [Theory]
    [InlineData(90_000, false)]
    [InlineData(0, true)]
    public void Charge_TooManyBuckets_ForgetsAFloodOnlyIfNoBucketIsIdle(long nowMs, bool isForgotten)
    {
        var limiter = new RecordAuthorRateLimiter();
        var flood = TestRecords.NodeRecord(TestRecords.Alice, 1, TestRecords.Now.UnixMs);
        for (var i = 0; i < _limits.LowVolumeKind.Burst; i++) limiter.Charge(flood, known: true, _limits, nowMs: 0);
        limiter.Charge(flood, known: true, _limits, nowMs: 0, catalogued: true);
        for (var author = 1; author < 1 << 15; author++)
        {
            var record = TestRecords.NodeRecord(new SimKey(9, author), 1, TestRecords.Now.UnixMs);
            limiter.Charge(record, known: true, _limits, nowMs: 0);
            limiter.Charge(record, known: true, _limits, nowMs: 0, catalogued: true);
        }

        limiter.Charge(TestRecords.NodeRecord(TestRecords.Bob, 1, TestRecords.Now.UnixMs), known: true, _limits, nowMs);
        limiter.Charge(flood, known: true, _limits, nowMs);

        Assert.Equal(isForgotten, limiter.Allows(flood, known: true, _limits, nowMs));
    }
}
