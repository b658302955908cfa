using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>One reconciliation index per catalogue shard, and one for the records that are in no shard.</summary>
internal sealed class PerShardIndexes(int bits)
{
    private readonly SortedDictionary<int, RecordReconciliationIndex> _buckets = [];

    public RecordReconciliationIndex Global { get; } = new();

    public void Add(Record record) => GetIndex(record).Add(record.IndexItem);

    public void Remove(Record record) => GetIndex(record).Remove(record.IndexItem);

    public RecordReconciliationIndex GetBucket(int bucket)
    {
        if (!_buckets.TryGetValue(bucket, out var index)) _buckets.Add(bucket, index = new RecordReconciliationIndex());
        return index;
    }

    /// <summary>Drops the indexes of empty catalogue shards that this node does not subscribe to.</summary>
    public void Trim(SubscribedRecordFilter filter)
    {
        foreach (var bucket in _buckets.Where(b => b.Value.Count == 0 && !filter.Has(b.Key)).Select(b => b.Key)
            .ToList())
            _buckets.Remove(bucket);
    }

    private RecordReconciliationIndex GetIndex(Record record)
    {
        var bucket = CatalogueShard.Compute(record, bits);
        return bucket == CatalogueShard.None ? Global : GetBucket(bucket);
    }
}
