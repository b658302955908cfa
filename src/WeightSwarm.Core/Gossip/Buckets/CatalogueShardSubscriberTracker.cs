using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Buckets;

/// <summary>Tracks which catalogue shards each node subscribes to, as listed in its node record.</summary>
internal sealed class CatalogueShardSubscriberTracker(LocalShardSubscriptions own, SwarmViewBuilder views)
{
    public LocalShardSubscriptions Own => own;

    /// <summary>Whether records must be filtered by shard, because some node follows only some shards.</summary>
    public bool IsNeeded => own.IsSharded || views.Members.ShardedCount > 0;

    public int GetBucket(Record record) => CatalogueShard.Compute(record, own.Rules.Bits);

    /// <summary>Whether a node wants a shard's records. An unknown or unsharded node wants all of them.</summary>
    public bool Wants(NodeId node, int bucket) =>
        bucket == CatalogueShard.None || views.Members.FindBody(node) is not { Buckets.Count: > 0 } body ||
        body.Buckets.Contains((uint)bucket);

    public bool IsSubscribed(NodeId node, int bucket) =>
        views.Members.FindBody(node) is not null && Wants(node, bucket);

    /// <summary>Returns the subscribers of each given catalogue shard, ordered by node id.</summary>
    public SortedDictionary<int, List<NodeId>> GetSubscribers(IEnumerable<int> buckets)
    {
        var found = new SortedDictionary<int, List<NodeId>>();
        foreach (var bucket in buckets) found[bucket] = [];
        foreach (var (node, body) in views.Members.Nodes)
            foreach (var bucket in body.Buckets)
                if (found.TryGetValue((int)bucket, out var list))
                    list.Add(node);
        return found;
    }
}
