using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>The reconciliation state for one peer. Times are monotonic.</summary>
internal sealed class PeerComparison
{
    /// <summary>The reconciler for the main scope; created on first use.</summary>
    public Reconciler? Reconciler { get; set; }

    /// <summary>The state for each bucket; null until a bucket is reconciled.</summary>
    public SortedDictionary<int, BucketComparison>? ByBucket { get; set; }

    /// <summary>Time of the last reconciliation.</summary>
    public long LastMs { get; set; } = long.MinValue;

    /// <summary>When the first one completed; null before that.</summary>
    public long? FirstCompletedMs { get; set; }

    /// <summary>Whether the next one is scheduled for an exact time, and must not be moved.</summary>
    public bool AgainSoon { get; set; }

    /// <summary>
    /// When the next one started waiting for its turn; <see cref="long.MaxValue"/> if it is not waiting.
    /// </summary>
    public long WaitsSinceMs { get; set; } = long.MaxValue;

    /// <summary>Whether any session is open.</summary>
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

    /// <summary>Returns the state for a bucket, creating it if necessary.</summary>
    public BucketComparison OfBucket(int bucket)
    {
        ByBucket ??= [];
        if (!ByBucket.TryGetValue(bucket, out var one)) ByBucket.Add(bucket, one = new BucketComparison());
        return one;
    }

    /// <summary>
    /// Schedules another reconciliation soon. Records accepted after a new stream's first reconciliation but before it
    /// becomes a link would otherwise be missed.
    /// </summary>
    public void RepeatSoon(Pace pace, Instant now) =>
        (LastMs, AgainSoon) = (now.MonotonicMs - pace.ReconcileMs + 2 * pace.GraftMs, true);

    /// <summary>Marks the next reconciliation as waiting for its turn, unless it already is.</summary>
    public void Wait(Instant now)
    {
        if (WaitsSinceMs == long.MaxValue) WaitsSinceMs = now.MonotonicMs;
    }

    /// <summary>Records the start of a reconciliation.</summary>
    public void Begin(Instant now) => (LastMs, AgainSoon, WaitsSinceMs) = (now.MonotonicMs, false, long.MaxValue);

    /// <summary>Discards all reconcilers, so that reconciliation starts from scratch.</summary>
    public void Forget() => (Reconciler, ByBucket) = (null, null);
}

/// <summary>The reconciliation state for one bucket and one peer.</summary>
internal sealed class BucketComparison
{
    /// <summary>Created when this node first initiates a session.</summary>
    public Reconciler? Reconciler { get; set; }

    /// <summary>Monotonic time of the last reconciliation.</summary>
    public long LastMs { get; set; } = long.MinValue;
}
