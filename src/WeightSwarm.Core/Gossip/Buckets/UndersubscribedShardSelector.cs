using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Buckets;

/// <summary>
/// Finds catalogue shards that need this node as a subscriber. A shard needs twice as many usable subscribers as the
/// replica target, so that some node can take missing slices even after a few departures or for a large model. A
/// subscriber is usable if it is online, trusted and has space for a slice. The usable nodes with the lowest
/// <see cref="CatalogueShard.Score(NodeId, int)"/> fill any gap; each node works this out for itself.
/// </summary>
internal static class UndersubscribedShardSelector
{
    /// <summary>Returns the undersubscribed shards that this node should join or stay in.</summary>
    public static IReadOnlyList<int> SelectBuckets(SwarmView view, LocalShardSubscriptions own, Instant now)
    {
        if (!view.Nodes.TryGetValue(view.Self, out var self) || !CanTake(self, view)) return [];
        var others = view.Nodes.Values
            .Where(n => n.Id != view.Self && n.AbsentSinceMs is null && !n.IsOnProbation(now) && CanTake(n, view))
            .ToList();
        var candidates = CountCandidates(others, own.Rules.Count);
        var wanted = 2 * view.Policy.Copies;
        List<int> selected = [];
        foreach (var bucket in GetBucketsInUse(view, own.Rules.Bits))
            if (candidates[bucket] < wanted &&
                (own.Has(bucket) || IsAmongFirst(view.Self, bucket, others, wanted - candidates[bucket])))
                selected.Add(bucket);
        return selected;
    }

    private static bool CanTake(NetworkMemberSnapshot node, SwarmView view) =>
        !node.Draining && !node.AcceptsNothingNew && !node.BreaksClaims && node.FreeBytes >= view.Policy.SliceBytes;

    private static SortedSet<int> GetBucketsInUse(SwarmView view, int bits) =>
        [.. view.Models.Select(m => CatalogueShard.Compute(m.Entry.ModelId, bits))];

    private static int[] CountCandidates(List<NetworkMemberSnapshot> nodes, int buckets)
    {
        var candidates = new int[buckets];
        foreach (var node in nodes)
        {
            foreach (var bucket in node.Buckets)
                if (bucket < buckets)
                    candidates[bucket]++;
            for (var bucket = 0; node.Buckets.IsEmpty && bucket < buckets; bucket++) candidates[bucket]++;
        }
        return candidates;
    }

    private static bool IsAmongFirst(NodeId self, int bucket, List<NetworkMemberSnapshot> others, int first)
    {
        var own = CatalogueShard.Score(self, bucket);
        foreach (var other in others)
            if (CatalogueShard.Score(other.Id, bucket) < own && !other.Buckets.Contains(bucket) && --first <= 0)
                return false;
        return true;
    }
}
