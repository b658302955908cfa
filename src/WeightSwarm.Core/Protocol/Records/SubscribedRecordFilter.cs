using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Selects the records that a node keeps in sharded mode: its own, those in no catalogue shard, and those in its
/// subscribed shards. There are 2^<paramref name="bits"/> shards.
/// </summary>
internal sealed class SubscribedRecordFilter(NodeId self, int bits, IEnumerable<int> buckets)
{
    private readonly SortedSet<int> _buckets = [.. buckets];

    public int Bits => bits;

    public bool Has(int bucket) => _buckets.Contains(bucket);

    public bool Has(Record record) => record.Author == self ||
        CatalogueShard.Compute(record, bits) is var bucket && (bucket == CatalogueShard.None || Has(bucket));
}
