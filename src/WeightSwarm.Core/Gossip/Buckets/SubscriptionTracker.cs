using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Buckets;

/// <summary>Tracks bucket subscriptions: this node's own, and other nodes' as listed in their node records.</summary>
internal sealed class SubscriptionTracker(Subscriptions own, SwarmViewBuilder views)
{
    public Subscriptions Own => own;

    /// <summary>Whether any node is sharded, so that records must be filtered by bucket.</summary>
    public bool IsNeeded => own.IsSharded || views.Members.ShardedCount > 0;

    public int GetBucket(Record record) => Bucket.Compute(record, own.Rules.Bits);

    /// <summary>
    /// Whether a node wants a bucket's records. Unknown nodes and nodes that list no buckets want all.
    /// </summary>
    public bool Wants(NodeId node, int bucket) =>
        bucket == Bucket.None || views.Members.FindBody(node) is not { Buckets.Count: > 0 } body ||
        body.Buckets.Contains((uint)bucket);

    /// <summary>Whether a node is known to subscribe to a bucket.</summary>
    public bool IsSubscribed(NodeId node, int bucket) =>
        views.Members.FindBody(node) is not null && Wants(node, bucket);

    /// <summary>Returns the nodes that list each of these buckets, ordered by id.</summary>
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
