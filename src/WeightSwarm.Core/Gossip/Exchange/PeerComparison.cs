using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>The comparisons of records with one peer; times are monotonic.</summary>
internal sealed class PeerComparison
{
    /// <summary>That of the records that everybody has; made at its first use.</summary>
    public Reconciler? Reconciler { get; set; }

    /// <summary>Those of single buckets; null while there was none.</summary>
    public SortedDictionary<int, BucketComparison>? ByBucket { get; set; }

    /// <summary>When there last was one.</summary>
    public long LastMs { get; set; } = long.MinValue;

    /// <summary>When the first one completed; null before that.</summary>
    public long? FirstCompletedMs { get; set; }

    /// <summary>The next one has its moment, neither sooner nor later.</summary>
    public bool AgainSoon { get; set; }

    /// <summary>Since when the next one waits for its turn; <see cref="long.MaxValue"/> while it does not.</summary>
    public long WaitsSinceMs { get; set; } = long.MaxValue;

    /// <summary>Whether one has begun and not ended.</summary>
    public bool IsOpen
    {
        get
        {
            if (Reconciler is { IsOpen: true }) return true;
            if (ByBucket is null) return false;
            foreach (var one in ByBucket.Values)
                if (one.Reconciler is { IsOpen: true })
                    return true;
            return false;
        }
    }

    /// <summary>That of one bucket.</summary>
    public BucketComparison OfBucket(int bucket)
    {
        ByBucket ??= [];
        if (!ByBucket.TryGetValue(bucket, out var one)) ByBucket.Add(bucket, one = new BucketComparison());
        return one;
    }

    /// <summary>
    /// Lets the next one follow soon. What was accepted between that of a new stream and the moment when it becomes a
    /// link goes over neither: a second one makes it good.
    /// </summary>
    public void RepeatSoon(Pace pace, Instant now) =>
        (LastMs, AgainSoon) = (now.MonotonicMs - pace.ReconcileMs + 2 * pace.GraftMs, true);

    /// <summary>The next one waits for its turn from now on, if it does not already.</summary>
    public void Wait(Instant now)
    {
        if (WaitsSinceMs == long.MaxValue) WaitsSinceMs = now.MonotonicMs;
    }

    /// <summary>One begins.</summary>
    public void Begin(Instant now) => (LastMs, AgainSoon, WaitsSinceMs) = (now.MonotonicMs, false, long.MaxValue);

    /// <summary>All records are compared anew, from their beginning.</summary>
    public void Forget() => (Reconciler, ByBucket) = (null, null);
}

/// <summary>The comparison of one bucket with one peer.</summary>
internal sealed class BucketComparison
{
    /// <summary>Made when this node first begins one.</summary>
    public Reconciler? Reconciler { get; set; }

    /// <summary>When there last was one, monotonic.</summary>
    public long LastMs { get; set; } = long.MinValue;
}
