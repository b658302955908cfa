using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Buckets;

/// <summary>
/// The buckets that this node subscribes to, and those that it watches. A newly subscribed bucket is not watched until
/// its holdings have arrived, so no decisions are made from incomplete data. An unsharded node subscribes to and
/// watches all buckets.
/// </summary>
internal sealed class Subscriptions(NodeId self, BucketRules rules, long startedMs)
{
    private readonly SortedDictionary<int, Subscription> _of = [];
    private long? _leftMs;
    private bool _hasLeft;

    private sealed class Subscription(long sinceMs, bool compared)
    {
        public long SinceMs { get; } = sinceMs;
        public long ReasonMs { get; set; }
        /// <summary>Whether a reconciliation with another subscriber has completed.</summary>
        public bool Compared { get; set; } = compared;
        public bool Watched { get; set; } = compared;
    }

    public BucketRules Rules => rules;

    /// <summary>The assigned bucket, to which this node subscribes regardless of what it holds.</summary>
    public int Duty { get; } = Bucket.DutyOf(self, rules.Bits);

    /// <summary>Whether this node is in sharded mode.</summary>
    public bool IsParted { get; private set; }

    /// <summary>Whether the node is sharded or has only just left sharded mode.</summary>
    public bool IsBusy => IsParted || _leftMs is not null;

    /// <summary>The subscribed buckets in sharded mode, ascending.</summary>
    public IReadOnlyCollection<int> Own => _of.Keys;

    public bool Has(int bucket) => !IsParted || _of.ContainsKey(bucket);

    /// <summary>Whether the node has enough of a bucket's records to assess its models.</summary>
    public bool IsWatched(int bucket) => !IsBusy || _of.TryGetValue(bucket, out var one) && one.Watched;

    /// <summary>The watched buckets; null means all.</summary>
    public IReadOnlySet<int>? Watched =>
        IsBusy ? new SortedSet<int>(_of.Where(s => s.Value.Watched).Select(s => s.Key)) : null;

    /// <summary>
    /// Whether to enter sharded mode. A joining node follows the majority; one that has left sharded mode waits for the
    /// upper threshold.
    /// </summary>
    /// <param name="members">Number of live node records.</param>
    /// <param name="parted">Number of those that list buckets.</param>
    public bool MustPart(int members, int parted) =>
        !IsParted && (members > rules.Above || !_hasLeft && members >= rules.Below && 2 * parted > members);

    /// <summary>Whether to leave sharded mode.</summary>
    public bool MustJoin(int members) => IsParted && members < rules.Below;

    /// <summary>
    /// Enters sharded mode with the given buckets, most important first. Those already watched stay watched.
    /// </summary>
    public void Part(IEnumerable<int> wanted, Pace pace, Instant now)
    {
        var knewAll = _leftMs is null && now.MonotonicMs - startedMs >= SettleMs(pace);
        (IsParted, _leftMs) = (true, null);
        if (knewAll) _of.Clear();
        Want(wanted, knewAll, now);
        foreach (var (bucket, one) in _of.ToList())
            if (one.ReasonMs != now.MonotonicMs)
                _of.Remove(bucket);
    }

    /// <summary>Leaves sharded mode. The newly added buckets are not watched for a while.</summary>
    public void Join(Instant now) => (IsParted, _hasLeft, _leftMs) = (false, true, now.MonotonicMs);

    /// <summary>Subscribes to the buckets that are wanted now, and drops those that have long been unwanted.</summary>
    /// <returns>Whether the subscriptions changed.</returns>
    public bool Renew(IEnumerable<int> wanted, Pace pace, Instant now)
    {
        if (!IsParted) return false;
        var added = Want(wanted, knows: false, now);
        var dropped = _of.Where(s => now.MonotonicMs - s.Value.ReasonMs >= KeepMs(pace)).Select(s => s.Key).ToList();
        foreach (var bucket in dropped) _of.Remove(bucket);
        return added || dropped.Count > 0;
    }

    /// <summary>Records that a reconciliation of the bucket with another subscriber has completed.</summary>
    public void Compared(int bucket)
    {
        if (_of.TryGetValue(bucket, out var one)) one.Compared = true;
    }

    /// <summary>Starts watching the buckets that have settled; returns whether the watched set changed.</summary>
    public bool Watch(Pace pace, Instant now)
    {
        var changed = false;
        if (_leftMs is { } left && now.MonotonicMs - left >= SettleMs(pace))
        {
            _leftMs = null;
            _of.Clear();
            changed = true;
        }
        foreach (var one in _of.Values)
        {
            if (one.Watched) continue;
            var age = now.MonotonicMs - one.SinceMs;
            // Without a peer to reconcile with, rely on what broadcast has delivered.
            one.Watched = age >= (one.Compared ? SettleMs(pace) : AloneMs(pace));
            changed |= one.Watched;
        }
        return changed;
    }

    private bool Want(IEnumerable<int> wanted, bool knows, Instant now)
    {
        var added = false;
        foreach (var bucket in wanted.Prepend(Duty))
        {
            if (!_of.TryGetValue(bucket, out var one))
            {
                if (_of.Count >= Bucket.MaxOfNode && !DropIdle(now)) continue;
                _of.Add(bucket, one = new Subscription(now.MonotonicMs, knows));
                added = true;
            }
            one.ReasonMs = now.MonotonicMs;
        }
        return added;
    }

    private bool DropIdle(Instant now)
    {
        var idle = _of.Where(s => s.Value.ReasonMs < now.MonotonicMs).OrderBy(s => s.Value.ReasonMs).Take(1).ToList();
        return idle.Count > 0 && _of.Remove(idle[0].Key);
    }

    /// <summary>A new bucket's records have arrived after two rounds of reconciliation.</summary>
    private static long SettleMs(Pace pace) => 2 * pace.ReconcileMs;

    private static long AloneMs(Pace pace) => 6 * SettleMs(pace);

    /// <summary>An hour, so that a bucket is not added and dropped with every fetch.</summary>
    private static long KeepMs(Pace pace) => 12 * pace.ReconcileMs;
}
