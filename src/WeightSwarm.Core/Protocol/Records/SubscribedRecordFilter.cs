using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Selects the records that a node keeps in sharded mode: its own, those in no bucket, and those in its
/// subscribed buckets. There are 2^<paramref name="bits"/> buckets.
/// </summary>
internal sealed class SubscribedRecordFilter(NodeId self, int bits, IEnumerable<int> buckets)
{
    private readonly SortedSet<int> _buckets = [.. buckets];

    public int Bits => bits;

    public bool Has(int bucket) => _buckets.Contains(bucket);

    public bool Has(Record record) => record.Author == self ||
        (CatalogueBucket.Compute(record, bits) is var bucket && (bucket == CatalogueBucket.None || Has(bucket)));
}
