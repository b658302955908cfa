using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.World;

/// <summary>Checks for a sharded network.</summary>
internal static class BucketChecks
{
    /// <summary>
    /// Describes the first node with a missing or unexpected record, or returns null. A node must have the latest value
    /// of every register that is global, its own, or in one of its buckets. Recently signed records may still be in
    /// transit.
    /// </summary>
    public static string? FindRecordMismatch(this SimWorld world, long inTransitMs)
    {
        var newest = new SortedDictionary<RecordKey, Record>();
        foreach (var node in world.Live)
            foreach (var record in node.Core.Records)
                if (!newest.TryGetValue(record.Key, out var known) || record.Seq > known.Seq)
                    newest[record.Key] = record;
        foreach (var node in world.Live)
        {
            var has = node.Core.Records.ToDictionary(r => r.Key);
            foreach (var record in newest.Values)
                if (record.IssuedMs + inTransitMs < node.Now.UnixMs && ShouldHave(world, node, record) &&
                    has.GetValueOrDefault(record.Key)?.Id != record.Id)
                    return $"n{node.Number} lacks {TraceFormatter.Format(world, record)}";
            foreach (var record in has.Values)
                if (!ShouldHave(world, node, record))
                    return $"n{node.Number} has {TraceFormatter.Format(world, record)}";
        }
        return null;
    }

    /// <summary>Returns the total number of bucket subscriptions of all running nodes.</summary>
    public static long CountSubscriptions(this SimWorld world) =>
        world.Live.Sum(n => n.Core.Buckets?.Count ?? world.Buckets.Count);

    private static bool ShouldHave(SimWorld world, SimNode node, Record record)
    {
        var bucket = CatalogueBucket.Compute(record, world.Buckets.Bits);
        return bucket == CatalogueBucket.None || record.Author == node.Id
            || node.Core.Buckets?.Contains(bucket) != false;
    }
}
