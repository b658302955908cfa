namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Validates the list of subscribed catalogue shards (buckets) in a node record.</summary>
internal static class BucketListValidator
{
    public static bool IsValid(IReadOnlyList<uint> buckets)
    {
        if (buckets.Count > Bucket.MaxPerNode) return false;
        for (var i = 0; i < buckets.Count; i++)
            if (buckets[i] >= 1 << Bucket.MaxBits || i > 0 && buckets[i] <= buckets[i - 1])
                return false;
        return true;
    }
}
