namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Validates the list of subscribed catalogue shards (buckets) in a node record.</summary>
internal static class CatalogueShardListValidator
{
    public static bool IsValid(IReadOnlyList<uint> buckets)
    {
        if (buckets.Count > CatalogueShard.MaxPerNode) return false;
        for (var i = 0; i < buckets.Count; i++)
            if (buckets[i] >= 1 << CatalogueShard.MaxBits || i > 0 && buckets[i] <= buckets[i - 1])
                return false;
        return true;
    }
}
