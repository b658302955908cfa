using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>
/// Rate-limits records per author and kind, with one further limit shared by all unknown authors. Only accepted records
/// are charged, so forgeries cannot use up a limit. Network rules and catalogue entries are exempt, because only the
/// founder and curators can publish them. Records about catalogued models have buckets of their own.
/// </summary>
internal sealed class RecordAuthorRateLimiter
{
    private const int MaxBuckets = 1 << 16;

    private readonly FlatHashMap<(NodeId Author, RecordKind Kind, bool Catalogued), TokenBucket> _spent = new(salt: 0);
    private TokenBucket _unknownAuthors;

    /// <summary>
    /// Whether a record, not yet validated, is within the limits. If not, it is dropped and fetched again in a later
    /// reconciliation. <paramref name="known"/> is true if this node has the author's node record.
    /// </summary>
    public bool Allows(Record record, bool known, GossipRateLimits limits, long nowMs, bool catalogued = false)
    {
        if (record.IsPermanent) return true;
        if (!known && !_unknownAuthors.Has(limits.UnknownAuthors, 1, nowMs)) return false;
        return !_spent.TryGetValue((record.Author, record.Kind, catalogued), out var bucket) ||
            bucket.Has(GetRate(record.Kind, catalogued, limits), 1, nowMs);
    }

    public void Charge(Record record, bool known, GossipRateLimits limits, long nowMs, bool catalogued = false)
    {
        if (record.IsPermanent) return;
        if (!known) _unknownAuthors.TryTake(limits.UnknownAuthors, 1, nowMs);
        var key = (record.Author, record.Kind, catalogued);
        if (_spent.Count >= MaxBuckets && !_spent.TryGetValue(key, out _)) Sweep(limits, nowMs);
        _spent.GetOrAddRef(key).TryTake(GetRate(record.Kind, catalogued, limits), 1, nowMs);
    }

    private void Sweep(GossipRateLimits limits, long nowMs)
    {
        _spent.RemoveWhere((key, bucket) => bucket.IsFull(GetRate(key.Kind, key.Catalogued, limits), nowMs));
        // All buckets are in use and there is no cheap way to rank them. Clearing them errs on the lenient side.
        if (_spent.Count >= MaxBuckets) _spent.RemoveWhere((_, _) => true);
    }

    private static TokenBucketRate GetRate(RecordKind kind, bool catalogued, GossipRateLimits limits)
    {
        if (catalogued) return limits.CataloguedKind;
        var rate = limits.GetFixedRate(kind);
        // A large node publishes all of its pages together.
        return kind == RecordKind.Renewal ? rate with { Burst = 4 * LeaseRenewalCodec.MaxPages } : rate;
    }
}
