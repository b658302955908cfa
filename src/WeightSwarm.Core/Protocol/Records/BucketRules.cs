namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Defines when and how finely the catalogue is sharded. All nodes of a network must use the same rules; tests use
/// smaller values.
/// </summary>
/// <param name="Above">A node enters sharded mode when the network has more members than this.</param>
/// <param name="Below">It leaves sharded mode when there are fewer than this, which is less than
/// <paramref name="Above"/>.</param>
/// <param name="Bits">There are 2^Bits buckets; 1 to 10.</param>
public sealed record BucketRules(int Above, int Below, int Bits)
{
    /// <summary>Production rules: split into 1,024 buckets above 20,000 nodes, and merge below 16,000.</summary>
    public static BucketRules Default { get; } = new(20_000, 16_000, CatalogueBucket.MaxBits);

    /// <summary>The number of buckets.</summary>
    public int Count => 1 << Bits;
}
