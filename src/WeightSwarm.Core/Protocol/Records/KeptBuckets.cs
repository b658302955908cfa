using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Which records a node keeps while it subscribes to some buckets only: its own, those that go to everybody, and those
/// of its buckets.
/// </summary>
/// <param name="self">The node.</param>
/// <param name="bits">There are 2^bits buckets.</param>
/// <param name="buckets">Those to which it subscribes.</param>
internal sealed class KeptBuckets(NodeId self, int bits, IEnumerable<int> buckets)
{
    private readonly SortedSet<int> _buckets = [.. buckets];

    public int Bits => bits;

    public bool Has(int bucket) => _buckets.Contains(bucket);

    public bool Has(Record record) => record.Author == self ||
        Bucket.Of(record, bits) is var bucket && (bucket == Bucket.None || Has(bucket));
}
