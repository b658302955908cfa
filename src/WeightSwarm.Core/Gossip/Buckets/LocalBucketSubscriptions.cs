using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Buckets;

/// <summary>
/// Tracks the buckets that this node subscribes to. A bucket is "watched" once this node has had time to learn
/// who stores the bucket's models; only then does it count and repair their replicas. In a small network the catalogue
/// is not sharded, and the node watches all of it.
/// </summary>
internal sealed class LocalBucketSubscriptions(NodeId self, BucketRules rules, long startedMs)
{
    private readonly SortedDictionary<int, BucketSubscription> _buckets = [];
    private long? _leftMs;
    private bool _hasLeft;

    private sealed class BucketSubscription(long sinceMs, bool reconciled)
    {
        public long SinceMs { get; } = sinceMs;
        public long LastWantedMs { get; set; }
        /// <summary>Whether the bucket has been reconciled with another subscriber.</summary>
        public bool IsReconciled { get; set; } = reconciled;
        public bool Watched { get; set; } = reconciled;
    }

    public BucketRules Rules => rules;

    /// <summary>The bucket that this node always subscribes to, derived from its id.</summary>
    public int AssignedBucket { get; } = CatalogueBucket.GetAssigned(self, rules.Bits);

    /// <summary>Whether this node is in sharded mode, in which it follows only some buckets of the catalogue.</summary>
    public bool IsSharded { get; private set; }

    /// <summary>
    /// Whether the node's view is limited to some buckets: it is in sharded mode or has only just left it.
    /// </summary>
    public bool IsActive => IsSharded || _leftMs is not null;

    /// <summary>The buckets that this node subscribes to in sharded mode, in ascending order.</summary>
    public IReadOnlyCollection<int> Own => _buckets.Keys;

    public bool Has(int bucket) => !IsSharded || _buckets.ContainsKey(bucket);

    public SubscribedRecordFilter CreateFilter() => new(self, rules.Bits, Own);

    /// <summary>Whether a bucket's records have had time to arrive, so that its replica counts are reliable.</summary>
    public bool IsWatched(int bucket) =>
        !IsActive || (_buckets.TryGetValue(bucket, out var subscription) && subscription.Watched);

    /// <summary>The buckets whose replica counts are reliable on this node; null for the whole catalogue.</summary>
    public IReadOnlySet<int>? Watched =>
        IsActive ? new SortedSet<int>(_buckets.Where(s => s.Value.Watched).Select(s => s.Key)) : null;

    /// <summary>
    /// Whether to enter sharded mode. A node does so above <see cref="BucketRules.Above"/> members. If it
    /// has never left sharded mode, <see cref="BucketRules.Below"/> members are enough once most are
    /// sharded.
    /// </summary>
    public bool ShouldShard(int members, int sharded) =>
        !IsSharded && (members > rules.Above || (!_hasLeft && members >= rules.Below && 2 * sharded > members));

    /// <summary>Whether the network has shrunk enough for this node to follow the whole catalogue again.</summary>
    public bool ShouldUnshard(int members) => IsSharded && members < rules.Below;

    /// <summary>
    /// Enters sharded mode and subscribes to the given buckets, most important first. Their replica counts are reliable
    /// immediately if this node already had their records.
    /// </summary>
    public void Shard(IEnumerable<int> wanted, TimingProfile timings, Instant now)
    {
        var knewAll = _leftMs is null && now.MonotonicMs - startedMs >= GetSettleMs(timings);
        (IsSharded, _leftMs) = (true, null);
        if (knewAll) _buckets.Clear();
        Subscribe(wanted, knewAll, now);
        _buckets.RemoveWhere((_, subscription) => subscription.LastWantedMs != now.MonotonicMs);
    }

    /// <summary>
    /// Leaves sharded mode. Newly followed buckets are ignored until their records had time to arrive.
    /// </summary>
    public void Unshard(Instant now) => (IsSharded, _hasLeft, _leftMs) = (false, true, now.MonotonicMs);

    /// <summary>
    /// Subscribes to the buckets that are wanted now and drops those that have long been unwanted. Returns
    /// whether the subscriptions changed.
    /// </summary>
    public bool Renew(IEnumerable<int> wanted, TimingProfile timings, Instant now)
    {
        if (!IsSharded) return false;
        var added = Subscribe(wanted, knows: false, now);
        var before = _buckets.Count;
        _buckets.RemoveWhere((_, shard) => now.MonotonicMs - shard.LastWantedMs >= GetRetentionMs(timings));
        return added || _buckets.Count < before;
    }

    /// <summary>Records that a bucket has been fully reconciled with another subscriber.</summary>
    public void MarkReconciled(int bucket)
    {
        if (_buckets.TryGetValue(bucket, out var subscription)) subscription.IsReconciled = true;
    }

    /// <summary>Starts to rely on the buckets subscribed to long enough ago; true if there were any.</summary>
    public bool UpdateWatched(TimingProfile timings, Instant now)
    {
        var changed = false;
        if (_leftMs is { } left && now.MonotonicMs - left >= GetSettleMs(timings))
        {
            _leftMs = null;
            _buckets.Clear();
            changed = true;
        }
        foreach (var subscription in _buckets.Values)
        {
            if (subscription.Watched) continue;
            var age = now.MonotonicMs - subscription.SinceMs;
            // Without a peer to reconcile with, rely on what broadcast has delivered.
            subscription.Watched =
                age >= (subscription.IsReconciled ? GetSettleMs(timings) : GetSettleAloneMs(timings));
            changed |= subscription.Watched;
        }
        return changed;
    }

    private bool Subscribe(IEnumerable<int> wanted, bool knows, Instant now)
    {
        var added = false;
        foreach (var bucket in wanted.Prepend(AssignedBucket))
        {
            if (!_buckets.TryGetValue(bucket, out var subscription))
            {
                if (_buckets.Count >= CatalogueBucket.MaxPerNode && !DropIdle(now)) continue;
                _buckets.Add(bucket, subscription = new BucketSubscription(now.MonotonicMs, knows));
                added = true;
            }
            subscription.LastWantedMs = now.MonotonicMs;
        }
        return added;
    }

    private bool DropIdle(Instant now)
    {
        var idle = _buckets.Where(s => s.Value.LastWantedMs < now.MonotonicMs).OrderBy(s => s.Value.LastWantedMs)
            .Take(1).ToList();
        return idle.Count > 0 && _buckets.Remove(idle[0].Key);
    }

    /// <summary>Returns the time allowed for a new bucket's records to arrive: two reconciliation intervals.</summary>
    private static long GetSettleMs(TimingProfile timings) => 2 * timings.ReconcileMs;

    private static long GetSettleAloneMs(TimingProfile timings) => 6 * GetSettleMs(timings);

    /// <summary>
    /// Returns how long this node stays subscribed to a bucket that it no longer needs (normally an hour). The
    /// delay avoids subscribing and unsubscribing for every fetch.
    /// </summary>
    private static long GetRetentionMs(TimingProfile timings) => 12 * timings.ReconcileMs;
}
