using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Buckets;

/// <summary>Tracks which buckets each node subscribes to, as listed in its node record.</summary>
internal sealed class BucketSubscriberTracker(LocalBucketSubscriptions own, SwarmViewBuilder views)
{
    public LocalBucketSubscriptions Own => own;

    /// <summary>Whether records must be filtered by bucket, because some node follows only some buckets.</summary>
    public bool IsNeeded => own.IsSharded || views.Members.ShardedCount > 0;

    public int GetBucket(Record record) => CatalogueBucket.Compute(record, own.Rules.Bits);

    /// <summary>Whether a node wants a bucket's records. An unknown or unsharded node wants all of them.</summary>
    public bool Wants(NodeId node, int bucket) =>
        bucket == CatalogueBucket.None || views.Members.FindBody(node) is not { Buckets.Count: > 0 } body ||
        body.Buckets.Contains((uint)bucket);

    public bool IsSubscribed(NodeId node, int bucket) =>
        views.Members.FindBody(node) is not null && Wants(node, bucket);

    /// <summary>Returns the subscribers of each given bucket, ordered by node id.</summary>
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
