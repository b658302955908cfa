using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>
/// Keeps the broadcasts about models on one stream within three quarters of what a peer accepts unrequested.
/// The rest is for the other records, which must not wait behind thousands of models.
/// </summary>
internal sealed class BroadcastBudget
{
    private TokenBucket _records, _bytes, _ids;

    public bool TryPush(Record record, GossipRateLimits limits, long nowMs) => !IsAboutModel(record)
        || (_records.TryTake(GetShare(limits.Records), 1, nowMs)
        && _bytes.TryTake(GetShare(limits.RecordBytes), record.Bytes.Length, nowMs));

    public bool TryAnnounce(Record record, GossipRateLimits limits, long nowMs) =>
        !IsAboutModel(record) || _ids.TryTake(GetShare(limits.Announced), 1, nowMs);

    private static bool IsAboutModel(Record record) =>
        record.IsListing || RecordCensus.IsPerModel(record.Kind);

    private static TokenBucketRate GetShare(TokenBucketRate limit) =>
        new(limit.Burst * 3 / 4, limit.MilliPerSecond * 3 / 4);
}
