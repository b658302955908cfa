using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Buckets;

/// <summary>
/// Finds the buckets that too few nodes follow, and that this node should therefore subscribe to. Only nodes
/// that are online, trusted and have space for a slice count. A bucket needs twice as many as the replica target, which
/// leaves a margin for departures and large models. The nodes with the lowest
/// <see cref="CatalogueBucket.Score(NodeId, int)"/> fill any gap; each node works this out for itself.
/// </summary>
internal static class UndersubscribedBucketSelector
{
    /// <summary>Returns the undersubscribed buckets that this node should join or stay in.</summary>
    public static IReadOnlyList<int> SelectBuckets(SwarmView view, LocalBucketSubscriptions own, Instant now)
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

    private static bool CanTake(NodeView node, SwarmView view) =>
        !node.Draining && !node.AcceptsNothingNew && !node.BreaksClaims && node.FreeBytes >= view.Policy.SliceBytes;

    private static SortedSet<int> GetBucketsInUse(SwarmView view, int bits) =>
        [.. view.Models.Select(m => CatalogueBucket.Compute(m.Entry.ModelId, bits))];

    private static int[] CountCandidates(List<NodeView> nodes, int buckets)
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

    private static bool IsAmongFirst(NodeId self, int bucket, List<NodeView> others, int first)
    {
        var own = CatalogueBucket.Score(self, bucket);
        foreach (var other in others)
            if (CatalogueBucket.Score(other.Id, bucket) < own && !other.Buckets.Contains(bucket) && --first <= 0)
                return false;
        return true;
    }
}
